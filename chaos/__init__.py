"""`make chaos`: injects random faults while clients write, then checks that acknowledged changes survived."""
