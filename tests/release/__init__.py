"""The release suite, and the searches beside it."""
