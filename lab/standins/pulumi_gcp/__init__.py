"""A stand-in for Pulumi's `gcp` provider. Disks are sparse files; policies exist only in Pulumi's state.

- fields: the properties, and the effect of changing each (pure)
- diff: compares state and inputs (pure)
- disks: the disk files
- services: create, read, update and delete, with one class per resource kind
- provider: Pulumi's RPCs
"""
