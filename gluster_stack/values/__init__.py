"""Single values of settings: how they are typed, checked and awaited."""
