{{- /*
Binds a Role to the account of a role's pods. The caller adds the rules. The further arguments are the
Role's name, and the annotations.
*/}}
{{- define "baton.role" -}}
{{- $name := index . 2 -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{ include "baton.labels" . }}
  annotations: {{ last . | toJson }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ include "baton.name" . }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{ include "baton.labels" . }}
  annotations: {{ last . | toJson }}
{{- end }}

{{- $nameNode := include "baton.name" (list . "namenode") }}
{{- $dataNode := include "baton.name" (list . "datanode") }}
{{- $nameNodePods := include "baton.pods" (list . "namenode") | splitList " " | toJson }}
{{- /* A pod must still wait for the others after a rollback to a revision without these objects. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{- range $role := list "server" "journalnode" "namenode" "datanode" }}
{{- $name := include "baton.name" (list $ $role) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{ include "baton.labels" (list $ $role) }}
  {{- if has $role (list "server" "journalnode") }}
  annotations: {{ toJson $keep }}
  {{- end }}
{{- if ne $role "datanode" }}
---
{{ include "baton.role" (list $ $role (print $name "-peers") $keep) }}
# For await-peers.mjs.
rules:
  - { apiGroups: [''], resources: [namespaces], verbs: [get] }
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get] }
  - { apiGroups: [''], resources: [pods], resourceNames: {{ include "baton.pods" (list $ $role) | splitList " " | toJson }}, verbs: [get, delete] }
{{- end }}
{{- end }}
---
{{ include "baton.role" (list . "datanode" $dataNode dict) }}
rules:
  # For await-namenodes.sh.
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $nameNode }}, {{ $dataNode }}], verbs: [get] }
  - { apiGroups: [''], resources: [pods], resourceNames: {{ $nameNodePods }}, verbs: [get] }
---
{{ include "baton.role" (list . "namenode" $nameNode dict) }}
rules:
  # For target-node.sh.
  - { apiGroups: [''], resources: [pods], resourceNames: {{ $nameNodePods }}, verbs: [get] }
  {{- if .Values.activeService.enabled }}
  # For claim-service.sh.
  - { apiGroups: [''], resources: [services], resourceNames: [{{ $nameNode }}-active], verbs: [patch] }
  {{- end }}
  {{- if .Values.racks.enabled }}
  # For rack.sh, like the next two objects.
  - { apiGroups: [''], resources: [pods], verbs: [list] }
{{- $name := include "baton.globalName" (list . "racks") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{ include "baton.labels" (list $ "namenode") }}
rules:
  - { apiGroups: [''], resources: [nodes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{ include "baton.labels" (list $ "namenode") }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $nameNode }}, namespace: {{ quote .Release.Namespace }} }
  {{- end }}
