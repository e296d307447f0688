# A claim of the stack's StorageClass, and two pods that share it. `make up` applies this file.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: files
spec:
  storageClassName: gluster-shared  # `pulumi stack output claimClass`
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: files
spec:
  replicas: 2
  selector:
    matchLabels: {app: files}
  template:
    metadata:
      labels: {app: files}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: gluster-stack:dev  # any image with a shell
          command: [sh, -c, 'echo "hello from $HOSTNAME" >> /data/hello; exec sleep infinity']
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: files, mountPath: /data, mountPropagation: HostToContainer}
      volumes:
        - name: files
          persistentVolumeClaim: {claimName: files}
