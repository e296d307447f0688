"""Small stand-ins for components that are unavailable on a machine that cannot download them."""
