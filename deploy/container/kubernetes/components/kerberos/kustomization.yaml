# Needs the Secret keytabs, which create-keytabs.sh prepares. Replace EXAMPLE.COM with your realm in
# all files of this folder, and name your KDC in krb5.conf.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: kerberos
    files: [core-site.xml, hdfs-site.xml, jaas.conf, krb5.conf, zoo.cfg]
  - name: hadoop
    behavior: merge
    files: [hadoop-policy.xml]
patches:
  - path: server.yaml
  - path: journalnode.yaml
  - path: namenode.yaml
  # A patch with a target is skipped if its component is not enabled.
  - path: datanode.yaml
    target: { kind: StatefulSet, name: datanode }
  - path: console.yaml
    target: { kind: Deployment, name: baton-console }
