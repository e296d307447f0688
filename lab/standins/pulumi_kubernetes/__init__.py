"""A stand-in for Pulumi's `kubernetes` provider that talks to a real API server.

Its behaviour comes from reading and measuring the real provider (pulumi/pulumi-kubernetes, July 2026).

- paths, objects: the engine's property paths and the API's objects
- diff, replacing, fields, naming, jsonpath, readiness, state: decisions (pure)
- kubeconfig, api, kinds: access to the API server
- waiting, operations: create, read, update and delete
- provider: Pulumi's RPCs
"""
