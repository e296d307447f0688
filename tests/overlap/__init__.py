"""Overlapping calls from two machines, checked against a model. docs/testing.md describes the test."""
