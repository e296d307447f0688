# Point Argo CD or Flux at this folder (docs/how-to/gitops.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [access.yaml, stack.yaml]
