"""The operating system: processes, threads, clocks, disks, files and a small HTTP server."""
