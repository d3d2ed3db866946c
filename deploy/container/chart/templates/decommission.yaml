{{- /*
Before an upgrade removes DataNodes, the NameNodes get their names in the exclude file, and a Job
waits until their blocks are elsewhere. The names stay in the file until these DataNodes return.
*/}}

{{- /* The pod of decommission.sh. The further argument lists the DataNodes that leave. */}}
{{- define "baton.decommissionPod" -}}
{{- $root := first . }}{{ $role := list $root "jobs" }}
{{- include "baton.pod" $role }}
  restartPolicy: Never
  containers:
    - name: decommission
      command: [/etc/hadoop/conf/decommission.sh]
      {{- $env := dict "LEAVING" (join " " (last .)) }}
      {{- include "baton.container" (append $role (dict "program" "hadoop" "env" $env)) | nindent 6 }}
        - { name: leaving-datanodes, mountPath: /etc/leaving-datanodes }
  {{- include "baton.volumes" $role | nindent 2 }}
    - name: leaving-datanodes
      configMap: { name: {{ $root.Values.namePrefix }}leaving-datanodes }
{{- end }}

{{- $dataNode := include "baton.name" (list . "datanode") }}
{{- $name := print .Values.namePrefix "leaving-datanodes" }}
{{- $job := print .Values.namePrefix "baton-decommission" }}
{{- $wanted := int .Values.datanode.replicas }}
{{- $running := include "baton.runningReplicas" (list . "datanode") | int }}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict }}
{{- $most := max $wanted $running (int $before.most) }}

{{- $leaving := list }}{{ $excluded := list }}
{{- range $at := untilStep $wanted (int $most) 1 }}
  {{- $host := printf "%s-%d.%s" $dataNode $at $dataNode }}
  {{- $excluded = append $excluded $host }}
  {{- if lt $at $running }}{{ $leaving = append $leaving $host }}{{ end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  annotations: { helm.sh/hook: 'pre-install,pre-upgrade', helm.sh/hook-weight: '-1' }
data:
  hosts: {{ join "\n" $excluded | toJson }}
  most: {{ quote $most }}

{{- $isChanged := ne (join "\n" $excluded) ($before.hosts | default "") }}
{{- /* NameNodes that are stopped read the file when they start. */}}
{{- $isStopped := or (has "namenode" .Values.stop) (include "baton.isStopped" (list . "namenode")) }}
{{- if and $leaving (not .Release.IsUpgrade) }}
  {{- fail (printf "%d DataNodes run. Install the chart with datanode.replicas=%d, and lower it afterwards." $running $running) }}
{{- end }}
{{- if and $leaving (or .Values.stop $isStopped) }}
  {{- fail (printf "Set datanode.replicas=%d. Lower it only while HDFS runs, because the NameNodes must move the blocks." $running) }}
{{- end }}

{{- /* The Job of a removal that was given up still runs, and the hook replaces it. */}}
{{- if or $leaving (and (not $isStopped) (lookup "batch/v1" "Job" .Release.Namespace $job)) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    {{- include "baton.decommissionPod" (list . $leaving) | nindent 4 }}
{{- end }}

{{- if and .Release.IsUpgrade (not $isStopped) (or $leaving $isChanged) }}
---
# A NameNode excludes addresses, which other pods will get. This Job ends that when the removed
# DataNodes count as dead, and puts those that return back in service. Helm does not wait for it.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Values.namePrefix }}baton-refresh-{{ .Release.Revision }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  activeDeadlineSeconds: 7200
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "baton.decommissionPod" (list . list) | nindent 4 }}
{{- end }}
