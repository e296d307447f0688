"""The CSI driver: any pod of the cluster can mount the GlusterFS volume through a claim.

The `controller` provisions claims. Without it, existing ones keep working.

Every node runs two separate pods, because the main complaint about earlier drivers was that mounts died
with the driver.

- The `plugin` speaks gRPC with the kubelet and mounts nothing. It may be restarted, upgraded or crash at any
  time.
- The `holder` is the parent of the FUSE processes and makes every mount. A new pod takes the mounts over
  from the old one (`holder.succession`), or after a crash from the plugin's `keeper`.

They talk over a socket (`rpc`).

A volume may hang, and a process with a request in flight on it cannot be killed. So the holder itself never
accesses a mount. Child processes do (`holder.bind_mount`, `system.filesystem`), one at a time per client.
`call_limits` keeps the waiting calls from using up the plugin's workers.
"""
