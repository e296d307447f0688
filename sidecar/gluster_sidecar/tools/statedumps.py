"""The entry point of `python3 -m gluster_sidecar.tools.statedumps`."""

from gluster_sidecar.storage_node.tools.statedumps import main

if __name__ == "__main__":
    main()
