"""Random calls on two machines that share a claim, and on ext4. The results must be the same."""
