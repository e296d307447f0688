"""What one program of the image writes and another reads. Pure."""
