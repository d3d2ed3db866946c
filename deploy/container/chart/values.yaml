# ../README.md explains how to install and operate the chart.

images:
  # Required: where you pushed the image of ../Dockerfile, such as REGISTRY/baton-ha:TAG.
  baton: ''
  # An image of your own needs bash, curl and Python.
  hadoop: apache/hadoop:3.4.3
  prometheus: prom/prometheus:v3.5.0
  pullSecrets: []
  # Always, IfNotPresent or Never. Without a value, Kubernetes chooses.
  pullPolicy: ''

# Clients use hdfs://NAMESERVICE. You cannot change this value or the next after the installation.
nameservice: mycluster
# Begins the name of every object and Kerberos principal, as in "lake-".
namePrefix: ''

# Labels for all objects and pods, beside the labels app.kubernetes.io/*.
labels: {}

# The security context of all pods. It replaces { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }.
# With { runAsNonRoot: true }, OpenShift chooses the user. The volumes' files belong to the first
# user, so choose it before the installation.
securityContext: {}

# These values apply to all roles. Each role takes them too, and its own value wins.
common:
  # Keys of Hadoop and Baton, as in { fs.trash.interval: 1440 }. Quote a number that begins with 0
  # or is above 10^15. The clients get these keys too. All site files are in ConfigMaps, so keep
  # passwords in a Secret, and add that to `volumes`.
  coreSite: {}
  hdfsSite: {}
  # Environment variables for all containers of a pod, as in { TZ: UTC }. They replace the chart's
  # own, so keep -XX:+StartAttachListener if you set HDFS_NAMENODE_OPTS.
  env: {}
  storageClass: ''
  # These have the meaning and the form that they have in a pod.
  nodeSelector: {}
  nodeAffinity: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  volumes: []
  volumeMounts: []

# The limits of every container that has none of that kind, as in { cpu: 2, memory: 4Gi }. Without
# them, a ResourceQuota on limits refuses the pods. Leave room for the commands that you run in a pod.
defaultLimits: {}

# Each NameNode has its controller in the same pod, so Baton's keys belong into namenode.hdfsSite.
namenode:
  replicas: 2
  # How many NameNodes the site files name, while you add or remove one. 0 means `replicas`.
  listed: 0
  storage: 50Gi
  # Enough for about a million blocks. Keep it a quarter below the memory request.
  heap: 1536m
  resources:
    requests: { cpu: '1', memory: 2Gi }
  controllerResources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  # Arguments of `hdfs namenode`.
  args: []
  # Keeps the standby seconds behind the active NameNode, instead of minutes. Use it only if
  # clients write all the time: see "A busy cluster" in deploy/manual/operation.md.
  busy: false

datanode:
  replicas: 3
  storage: 50Gi
  # Further disks of each DataNode, as in { fast: { storage: 1Ti, storageClass: nvme, type: SSD } }.
  # Only `storage` is required. You cannot remove a disk again. To add one later, delete the
  # StatefulSet with --cascade=orphan, and upgrade. Then delete the pods yourself, from number 0
  # upwards, each when the one before is ready.
  disks: {}
  heap: 768m
  resources:
    requests: { cpu: 250m, memory: 1Gi }
  # The DataNodes' rollout waits for that of the NameNodes, up to three times this long. It goes on
  # earlier if a NameNode needs longer than this to become ready.
  waitSeconds: 600
  # Keeps the running DataNodes as they are, whatever the other values say.
  holdRollout: false

journalnode:
  replicas: 3
  storage: 50Gi
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }

# The coordination servers.
server:
  replicas: 3
  storage: 10Gi
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    # Node limits its heap to half of this value.
    limits: { memory: 1Gi }
  # Keys of zoo.cfg, as in { maxClientCnxns: 200 }.
  zooCfg: {}

# The pods of `helm test`, of backups, of the check before each change, and of the removal of DataNodes.
jobs:
  resources:
    requests: { cpu: 100m, memory: 512Mi }

# Roles that have no pods for now, as in [datanode, namenode]. Their volumes stay.
stop: []

# A DataNode's rack is this label of its node. The chart then needs a ClusterRole that reads nodes.
racks:
  enabled: false
  label: topology.kubernetes.io/zone

# The Service namenode-active follows the active NameNode.
activeService:
  enabled: true
  type: ClusterIP
  resources:
    requests: { cpu: 10m, memory: 16Mi }
    limits: { memory: 64Mi }

# The ConfigMap hdfs-client. It takes coreSite and hdfsSite like a role.
client:
  # These namespaces may reach HDFS, and get the ConfigMap too. They must exist.
  namespaces: []

# Without these policies or Kerberos, any pod can delete all files, and change the edit log.
networkPolicy:
  enabled: true
  # Peers that may reach every port, in the form of a NetworkPolicy. List your Prometheus here, and
  # as an `ipBlock` all clients and DataNodes that are not pods, or that use their node's network.
  from: []

# A rollout deletes no pod while another pod of its role is down. Needs Kubernetes 1.30.
rolloutPolicy:
  enabled: false

monitoring:
  # Labels of the PodMonitors and the PrometheusRule, by which your Prometheus selects them.
  labels: {}
  podMonitor: false
  prometheusRule: false

# Shows `baton status` as a page and as metrics. It changes nothing, and has no login.
console:
  enabled: false
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }

# A Prometheus with the alert rules. It loses its samples when its pod is replaced.
prometheus:
  enabled: false
  # As in [alertmanager.monitoring:9093].
  alertmanagers: []
  resources:
    requests: { cpu: 50m, memory: 256Mi }

backup:
  # The PersistentVolumeClaim that gets the backups. Without one, there are no backups.
  claim: ''
  schedule: 15 2 * * *
  keep: 14
  # The name of the backup from which NameNodes with empty volumes start.
  restore: ''

fencing:
  enabled: false
  secret: power-switches
  # Replaces power-off.sh or check.sh of files/fencing, as in { power-off.sh: TEXT }.
  scripts: {}

kerberos:
  enabled: false
  realm: ''
  kdcs: []
  # Replaces the krb5.conf that the chart writes from the two values above.
  krb5Conf: ''
  secret: keytabs
  # For RPC and blocks: authentication, integrity or privacy.
  protection: privacy

tls:
  # Turns HTTPS on. The Secret needs keystore.p12, truststore.p12 and ca.crt.
  secret: ''
  # The Secret whose key `password` opens both stores. The default is the one above.
  passwordSecret: ''

# WebHDFS through one port, for clients outside Kubernetes. Needs Kerberos and TLS.
httpfs:
  enabled: false
  # The type of its Service.
  type: ClusterIP
  heap: 384m
  resources:
    requests: { cpu: 100m, memory: 512Mi }
  httpfsSite: {}
