"""A careless operator plays random histories against the real commands. docs/testing.md describes it."""
