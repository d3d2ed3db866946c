# kubectl apply -k .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - addresses.yaml
  - server.yaml
  - journalnode.yaml
  - namenode.yaml

# Remove the # before the components that you want.
components:
  - components/network-policy # Without it or Kerberos, any pod can change the edit log.
  # - components/datanodes
  # - components/monitoring
  # - components/busy
  # - components/fencing
  # - components/kerberos # It changes the pods of the others, so it must be the last.

# A change of these files restarts the pods that read them.
configMapGenerator:
  - name: baton-server
    files: [zoo.cfg]
  - name: hadoop
    files: [core-site.xml, hdfs-site.xml]

images:
  # Where you pushed the image that ../Dockerfile makes.
  - name: baton-ha
    newName: registry.example.com/baton-ha
    newTag: 0.12.0
  - name: apache/hadoop
    newTag: 3.4.3
