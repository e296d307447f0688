"""The entry point of `python3 -m gluster_sidecar.page`."""

from gluster_sidecar.cli.page.main import main

if __name__ == "__main__":
    main()
