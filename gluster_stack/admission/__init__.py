"""Admission policies: what the API server refuses to people and to the sidecars."""
