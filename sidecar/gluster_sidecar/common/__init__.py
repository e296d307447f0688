"""What several programs of the image use, but the stack does not."""
