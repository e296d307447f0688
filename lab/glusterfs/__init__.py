"""Work on GlusterFS itself: the patch series as a git repository, and builds of it."""
