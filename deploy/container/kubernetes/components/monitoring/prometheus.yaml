# A Prometheus that evaluates Baton's alert rules. It loses its samples when its pod is replaced.
apiVersion: v1
kind: Service
metadata:
  name: baton-prometheus
spec:
  selector: { app: baton-prometheus }
  ports:
    - { name: http, port: 9090 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: baton-prometheus
spec:
  selector:
    matchLabels: { app: baton-prometheus }
  template:
    metadata:
      labels: { app: baton-prometheus }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: prometheus
          image: prom/prometheus:v3.5.0
          args: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
          ports:
            - { name: http, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /-/ready, port: http }
            timeoutSeconds: 5
          resources:
            requests: { cpu: 50m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /prometheus }
            - { name: configuration, mountPath: /etc/prometheus }
      volumes:
        - name: data
          emptyDir: {}
        - name: configuration
          projected:
            sources:
              - configMap: { name: baton-prometheus }
              - configMap: { name: baton-alerts }
