"""Overlapping calls from two machines, checked against a model. tests/README.md describes the test."""
