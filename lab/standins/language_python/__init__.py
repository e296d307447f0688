"""A stand-in for Pulumi's Python language host. It starts programs through the SDK's own runner.

- environment: selects a project's Python from the runtime options of Pulumi.yaml
- children: starts and stops child processes
- host: implements Pulumi's RPCs
"""
