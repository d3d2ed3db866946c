apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - console.yaml
  - prometheus.yaml
  # The alert rules in deploy/monitoring.
  - ../../../../monitoring
configMapGenerator:
  - name: baton-prometheus
    files: [prometheus.yml]
