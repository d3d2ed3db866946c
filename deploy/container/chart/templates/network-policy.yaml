{{- if .Values.networkPolicy.enabled }}
{{- $apps := list }}
{{- range list "server" "journalnode" "namenode" "console" "prometheus" "jobs" }}
  {{- $apps = append $apps (include "baton.name" (list $ .)) }}
{{- end }}
{{- $selector := dict "matchExpressions" (list (dict "key" "app" "operator" "In" "values" $apps)) }}
{{- $nameNode := include "baton.name" (list . "namenode") }}
# Only these pods reach each other. Without this, any pod could change the edit log or the lock.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Values.namePrefix }}baton
spec:
  podSelector: {{ toJson $selector }}
  ingress:
    - from: {{ prepend .Values.networkPolicy.from (dict "podSelector" $selector) | toJson }}
---
# Clients and DataNodes reach the NameNodes from anywhere. No policy restricts the DataNodes.
# Keep port 8020 open to new JournalNode pods, which take a refusal for a stopped NameNode.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $nameNode }}
spec:
  podSelector:
    matchLabels: { app: {{ $nameNode }} }
  ingress:
    - ports: [{ port: 8020 }, { port: {{ include "baton.webPort" (list . "namenode") }} }]
{{- end }}
