"""Pages and files that `make reference` generates from the code, so that they match it."""
