"""What applications on two machines can expect of their files (docs/sharing.md), for any way to mount."""
