# One Service for each pod, with the name of that pod. zoo.cfg and the site files use these names.
#
# - The name resolves while the pod is pending. A NameNode exits if it starts or becomes active
#   while the name of a JournalNode does not resolve.
# - The address never changes, so no DNS cache can hold an old one.
# - In the pod itself, /etc/hosts maps the name to the pod's own address. That is how a controller
#   and a JournalNode recognize their own host.
#
# A pod becomes ready only after the others have reached it, hence publishNotReadyAddresses.
# baton-server-4 and baton-server-5 have no pods until you grow the ensemble.
apiVersion: v1
kind: Service
metadata: { name: baton-server-1 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-server-1 }
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2181 }
    - { name: follower, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-server-2 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-server-2 }
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2181 }
    - { name: follower, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-server-3 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-server-3 }
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2181 }
    - { name: follower, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-server-4 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-server-4 }
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2181 }
    - { name: follower, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-server-5 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-server-5 }
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2181 }
    - { name: follower, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-journalnode-0 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-journalnode-0 }
  publishNotReadyAddresses: true
  ports:
    - { name: rpc, port: 8485 }
    - { name: http, port: 8480 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-journalnode-1 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-journalnode-1 }
  publishNotReadyAddresses: true
  ports:
    - { name: rpc, port: 8485 }
    - { name: http, port: 8480 }
---
apiVersion: v1
kind: Service
metadata: { name: baton-journalnode-2 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: baton-journalnode-2 }
  publishNotReadyAddresses: true
  ports:
    - { name: rpc, port: 8485 }
    - { name: http, port: 8480 }
---
apiVersion: v1
kind: Service
metadata: { name: namenode-0 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: namenode-0 }
  publishNotReadyAddresses: true
  ports:
    - { name: rpc, port: 8020 }
    - { name: http, port: 9870 }
    - { name: controller, port: 8019 }
    - { name: metrics, port: 9872 }
---
apiVersion: v1
kind: Service
metadata: { name: namenode-1 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: namenode-1 }
  publishNotReadyAddresses: true
  ports:
    - { name: rpc, port: 8020 }
    - { name: http, port: 9870 }
    - { name: controller, port: 8019 }
    - { name: metrics, port: 9872 }
