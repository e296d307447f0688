"""A careless operator plays random histories against the real commands. tests/README.md describes it."""
