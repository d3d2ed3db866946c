# kubectl apply -k .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - server.yaml
  - journalnode.yaml
  - namenode.yaml

# A change of these files restarts the pods that read them, one after the other.
configMapGenerator:
  - name: baton-server
    files: [zoo.cfg]
  - name: hadoop
    files: [core-site.xml, hdfs-site.xml]

# Where you pushed the image that ../Dockerfile makes.
images:
  - name: baton-ha
    newName: registry.example.com/baton-ha
    newTag: 0.3.0
