"""What the commands that change a PVC's files share. They begin at `runner`."""
