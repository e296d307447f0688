"""GlusterFS's interfaces: its CLI and XML answers, a brick's handles and index, its connections."""
