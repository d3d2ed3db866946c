{{- /*
Rendering knows nothing about the cluster, so a Job compares the values with it before each change:
see files/guards/check.mjs. Argo CD runs these hooks too.
*/}}

{{- /* A container of Baton's image with these scripts. The further argument is its resources. */}}
{{- define "baton.checkContainer" -}}
{{- $root := first . -}}
{{ include "baton.image" (list $root "baton") }}
env:
  - name: POD_NAMESPACE
    valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
resources: {{ include "baton.resources" . }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: check, mountPath: /etc/check }
{{- end }}

{{- define "baton.decommissionPod" -}}
{{- $role := list . "jobs" }}
{{- include "baton.pod" $role }}
  restartPolicy: Never
  containers:
    - name: decommission
      command: [/etc/hadoop/conf/decommission.sh]
      {{- include "baton.container" (append $role (dict "program" "hadoop")) | nindent 6 }}
        - { name: leaving-datanodes, mountPath: /etc/leaving-datanodes }
  {{- include "baton.volumes" $role | nindent 2 }}
    - name: leaving-datanodes
      configMap: { name: {{ .Values.namePrefix }}leaving-datanodes }
{{- end }}

{{- /* The new volume must be where a NameNode may run. */}}
{{- define "baton.restorePod" -}}
metadata:
  labels: {{ include "baton.podLabels" (list . "jobs") }}
  annotations: {{ (include "baton.values" (list . "jobs") | fromJson).podAnnotations | toJson }}
spec:
  {{- include "baton.podSpec" (list . "namenode") | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: restore
      command: [tini, -g, --, /etc/check/restore.sh, {{ quote .Values.backup.restore }}]
      {{- include "baton.checkContainer" (list . "namenode" .Values.namenode.resources) | nindent 6 }}
        - { name: data, mountPath: /var/lib/hadoop }
        - { name: backups, mountPath: /backups, readOnly: true }
  volumes:
    - name: check
      configMap: { name: {{ .Values.namePrefix }}baton-check, defaultMode: 365 } # 0555
    - name: data
      persistentVolumeClaim: { claimName: data-{{ .Values.namePrefix }}namenode-0 }
    - name: backups
      persistentVolumeClaim: { claimName: {{ quote .Values.backup.claim }} }
{{- end }}

{{- /* What the scripts know about the values. */}}
{{- define "baton.wanted" -}}
{{- $values := .Values }}{{ $nameNode := list . "namenode" }}
{{- $site := merge (include "baton.keys" (append $nameNode "coreSite") | fromJson) (include "baton.keys" (append $nameNode "hdfsSite") | fromJson) }}
{{- /* Argo CD would prune an object with the label of the instance that it has not rendered. */}}
{{- $labels := omit (include "baton.labels" (list . "jobs") | fromJson) "app.kubernetes.io/instance" "app.kubernetes.io/managed-by" }}
release: {{ quote .Release.Name }}
prefix: {{ quote $values.namePrefix }}
labels: {{ toJson $labels }}
nameservice: {{ quote $values.nameservice }}
site: {{ toJson $site }}
stop: {{ toJson $values.stop }}
listed: {{ $values.namenode.listed | default $values.namenode.replicas | int }}
replication: {{ get (include "baton.keys" (list . "client" "hdfsSite") | fromJson) "dfs.replication" | default 3 | int }}
roles:
  {{- range $name := list "server" "journalnode" "namenode" "datanode" }}
  {{- $role := list $ $name }}
  {{ $name }}:
    name: {{ include "baton.name" $role }}
    replicas: {{ (get $values $name).replicas | int }}
    storage: {{ include "baton.storage" $role | quote }}
    disks: {{ include "baton.claims" $role | fromYaml | keys | sortAlpha | toJson }}
  {{- end }}
decommissionPod:
  {{- include "baton.decommissionPod" . | nindent 2 }}
restore: {{ quote $values.backup.restore }}
{{- if $values.backup.restore }}
restorePod:
  {{- include "baton.restorePod" . | nindent 2 }}
restoreClaim:
  metadata:
    name: data-{{ include "baton.name" $nameNode }}-0
    labels: { app: {{ include "baton.name" $nameNode }} }
  spec: {{ (include "baton.claims" $nameNode | fromYaml).data | toJson }}
{{- end }}
{{- end }}

{{- define "baton.checkPod" -}}
{{- $role := list . "jobs" }}
{{- include "baton.pod" $role }}
  serviceAccountName: {{ .Values.namePrefix }}baton-check
  restartPolicy: Never
  containers:
    - name: check
      command: [tini, --, {{ include "baton.node" . }}, /etc/check/check.mjs]
      {{- include "baton.checkContainer" (append $role (dict "requests" (dict "cpu" "10m" "memory" "64Mi"))) | nindent 6 }}
        {{- include "baton.accountMount" . | nindent 8 }}
  volumes:
    - name: check
      configMap: { name: {{ .Values.namePrefix }}baton-check }
    {{- include "baton.accountVolume" . | nindent 4 }}
{{- end }}

{{- /* The metadata of a hook, apart from its name. The further argument is its place in the order. */}}
{{- define "baton.hook" -}}
labels: {{ include "baton.labels" (list (first .) "check") }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ last . | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- $name := print .Values.namePrefix "baton-check" }}
{{- $wanted := include "baton.wanted" . | fromYaml }}
{{- with $wanted.Error }}{{ fail . }}{{ end }}
{{- $pod := include "baton.checkPod" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "baton.hook" (list . -2) | nindent 2 }}
data:
  wanted.json: {{ toJson $wanted | toJson }}
  {{- (.Files.Glob "files/guards/*").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "baton.hook" (list . -2) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  {{- include "baton.hook" (list . -2) | nindent 2 }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [list] }
  - { apiGroups: [''], resources: [pods], verbs: [list] }
  - { apiGroups: [''], resources: [configmaps, persistentvolumeclaims], verbs: [get, list, create] }
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [{{ .Values.namePrefix }}leaving-datanodes, {{ .Values.namePrefix }}baton-restored]
    verbs: [update, delete]
  - { apiGroups: [batch], resources: [jobs], verbs: [create] }
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames:
      {{- range list "decommission" "refresh" "restore" }}
      - {{ $.Values.namePrefix }}baton-{{ . }}
      {{- end }}
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  {{- include "baton.hook" (list . -1) | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }} }
---
# The name changes with the pod, because `kubectl apply` takes a hook for an ordinary Job, and cannot
# change its pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ sha256sum $pod | trunc 8 }}
  {{- include "baton.hook" (list . 0) | nindent 2 }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  ttlSecondsAfterFinished: 3600
  # Only a pod that was stopped from outside is replaced.
  podFailurePolicy:
    rules:
      - { action: FailJob, onExitCodes: { operator: In, values: [1] } }
  template:
    {{- $pod | nindent 4 }}
