# The ConfigMap hdfs-client. Apply it in each namespace that has clients:
#
#   kubectl apply -k . -n NAMESPACE
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: hdfs-client
    files: [core-site.xml, hdfs-site.xml]
    options: { disableNameSuffixHash: true }
