# Whoever may create pods or Stacks in this namespace can act as a cluster administrator.
apiVersion: v1
kind: Namespace
metadata:
  name: gluster-gitops
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pulumi
  namespace: gluster-gitops
---
# The stack creates roles, admission policies and privileged pods. This also lets the workspace check the
# operator's token.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gluster-gitops
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
  - {kind: ServiceAccount, name: pulumi, namespace: gluster-gitops}
