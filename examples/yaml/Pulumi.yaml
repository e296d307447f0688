name: gluster-yaml
description: A GlusterFS volume on any Kubernetes, and a folder of it for the pods of the namespace "default"
runtime: yaml
options:
  # An interrupted `up` may have changed what Pulumi's state does not know.
  refresh: always
plugins:
  providers:
    - name: gluster-stack
      path: ../../plugin
config:
  image:
    type: string
    default: gluster-stack:dev
  storageClass:
    type: string
    default: local-path
resources:
  gluster:
    type: gluster-stack:index:GlusterCluster
    properties:
      image: ${image}
      storageClass: ${storageClass}
      diskSizeGb: 10
      nodeCount: 3
      replication: 3
      protectDisks: false # true once the data matters
  files:
    type: gluster-stack:index:GlusterClaim
    properties:
      namespace: default
      directory: files
      makeDirectory: true
    options:
      dependsOn:
        - ${gluster}
outputs:
  claimName: ${files.claim}
  statusCommand: ${gluster.statusCommand}
