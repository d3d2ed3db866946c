# Only these pods reach each other. Without this, any pod could change the edit log or the lock.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: baton
spec:
  podSelector:
    matchExpressions:
      - key: app
        operator: In
        values: [baton-server, baton-journalnode, namenode, baton-console, baton-prometheus]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: app
                operator: In
                values: [baton-server, baton-journalnode, namenode, baton-console, baton-prometheus]
---
# Clients and DataNodes reach the NameNodes from anywhere. No policy restricts the DataNodes.
# Keep port 8020 open to new JournalNode pods, which take a refusal for a stopped NameNode.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namenode
spec:
  podSelector:
    matchLabels: { app: namenode }
  ingress:
    - ports: [{ port: 8020 }, { port: 9870 }]
