{{- /*
Before an upgrade removes DataNodes, the NameNodes get their names in the exclude file, and a Job
waits until their blocks are elsewhere. The names stay in the file until these DataNodes return.
*/}}
{{- $role := list . "jobs" }}
{{- $dataNode := include "baton.name" (list . "datanode") }}
{{- $name := print .Values.namePrefix "leaving-datanodes" }}
{{- $wanted := int .Values.datanode.replicas }}
{{- $running := include "baton.runningReplicas" (list . "datanode") | int }}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict }}
{{- $most := max $wanted $running (int $before.most) }}

{{- $staying := list }}{{ $leaving := list }}{{ $excluded := list }}
{{- range $at := until (int $most) }}
  {{- $host := printf "%s-%d.%s" $dataNode $at $dataNode }}
  {{- if lt $at $wanted }}
    {{- $staying = append $staying $host }}
  {{- else }}
    {{- $excluded = append $excluded $host }}
    {{- if lt $at $running }}{{ $leaving = append $leaving $host }}{{ end }}
  {{- end }}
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
{{- if and .Release.IsUpgrade (or $leaving (and $isChanged (not $isStopped))) }}
{{- if and $leaving (or .Values.stop $isStopped) }}
  {{- fail (printf "Set datanode.replicas=%d. Lower it only while HDFS runs, because the NameNodes must move the blocks." $running) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Values.namePrefix }}baton-decommission
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    {{- include "baton.pod" $role | nindent 4 }}
      restartPolicy: Never
      containers:
        - name: decommission
          command: [/etc/hadoop/conf/decommission.sh]
          {{- $env := dict "LEAVING" (join " " $leaving) "STAYING" (join " " $staying) }}
          {{- include "baton.container" (append $role (dict "program" "hadoop" "env" $env)) | nindent 10 }}
      {{- include "baton.volumes" $role | nindent 6 }}
{{- else if $leaving }}
  {{- fail (printf "%d DataNodes run. Install the chart with datanode.replicas=%d, and lower it afterwards." $running $running) }}
{{- end }}
