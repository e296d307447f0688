"""Shared code for Pulumi resource plugins: values, a server, messages to the engine, and errors."""
