# The alert rules as a ConfigMap, for ../container/kubernetes/components/monitoring.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: baton-alerts
    files: [baton-alerts.yml]
