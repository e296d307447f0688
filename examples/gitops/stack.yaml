apiVersion: pulumi.com/v1
kind: Stack
metadata:
  name: storage
  namespace: gluster-gitops
spec:
  stack: production
  config:  # docs/reference/settings.md
    storage:nodeCount: 3
    storage:replication: 3
    storage:storageClass: my-disks
    storage:diskSizeGb: 100
    storage:environment: production

  projectRepo: https://git.example.com/platform/cluster.git
  branch: main
  repoDir: gitops/program

  # The state must outlive the workspace, and must not lie on this storage.
  backend: s3://my-pulumi-state
  envRefs:
    PULUMI_CONFIG_PASSPHRASE: {type: Secret, secret: {name: pulumi, key: passphrase}}
    AWS_ACCESS_KEY_ID: {type: Secret, secret: {name: pulumi, key: access-key-id}}
    AWS_SECRET_ACCESS_KEY: {type: Secret, secret: {name: pulumi, key: secret-access-key}}
    AWS_REGION: {type: Literal, literal: {value: us-east-1}}

  refresh: true  # an interrupted update may have changed what the state does not know
  destroyOnFinalize: false  # a prune of this object leaves the storage and its files
  retryMaxBackoffDurationSeconds: 600

  serviceAccountName: pulumi
  workspaceTemplate:
    spec:
      image: pulumi/pulumi:3.259.0-nonroot
      resources:
        requests: {cpu: 200m, memory: 1Gi}
      podTemplate:
        metadata:
          annotations:  # a shrink can take hours
            cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
            karpenter.sh/do-not-disrupt: "true"
