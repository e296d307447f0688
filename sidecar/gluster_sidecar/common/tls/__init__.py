"""Certificates and keys for encrypted connections, and the stage of a switch to them."""
