apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: {{ .Values.persistence.size }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  strategy: {type: Recreate} # a second pod on another node would wait for the ReadWriteOnce PVC forever
  selector:
    matchLabels: {app: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
    spec:
      terminationGracePeriodSeconds: 0
      securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, fsGroupChangePolicy: Always}
      containers:
        - name: notes
          image: {{ .Values.image }}
          command: [sh, -ec, 'mkdir -p -m 700 /data/db; echo {{ .Release.Revision }} >> /data/db/starts; sleep infinity']
          readinessProbe:
            exec: {command: [grep, -q, "{{ .Release.Revision }}", /data/db/starts]}
            periodSeconds: 1
          securityContext:
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data, subPath: notes}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ .Release.Name }}}
