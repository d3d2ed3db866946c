# The console shows `baton status` as a page and as metrics. It changes nothing, and has no login.
apiVersion: v1
kind: Service
metadata:
  name: baton-console
spec:
  selector: { app: baton-console }
  ports:
    - { name: http, port: 8490 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: baton-console
spec:
  selector:
    matchLabels: { app: baton-console }
  template:
    metadata:
      labels: { app: baton-console }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: console
          image: baton-ha
          args: [console, --http, '0.0.0.0:8490', --without-login]
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports:
            - { name: http, containerPort: 8490 }
          readinessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: configuration, mountPath: /etc/hadoop/conf }
      volumes:
        - name: configuration
          configMap: { name: hadoop }
