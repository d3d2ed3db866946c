{{/* What Prometheus scrapes, by the names of the jobs. The alert rules use these names. */}}
{{- define "baton.scrapeJobs" -}}
{{- $hasTls := not (empty .Values.tls.secret) }}
baton-zkfc: { role: namenode, port: metrics, path: /metrics }
hadoop-namenode: { role: namenode, port: http, path: /prom, hasTls: {{ $hasTls }} }
baton-server: { role: server, port: metrics, path: /metrics }
{{- if not .Values.kerberos.enabled }}
# With Kerberos, a JournalNode requires a ticket. The console still watches it.
baton-journalnode: { role: journalnode, port: http, path: /metrics, hasTls: {{ $hasTls }} }
{{- end }}
{{- if .Values.console.enabled }}
baton-console: { role: console, port: http, path: /metrics }
{{- end }}
{{- end }}

{{/* The value of the label `cluster`, by which the alerts tell installations apart. */}}
{{- define "baton.cluster" -}}
{{ .Release.Namespace }}/{{ .Values.namePrefix }}{{ .Values.nameservice }}
{{- end }}

{{/* Baton's alert rules, and those for Hadoop's own series. */}}
{{- define "baton.rules" -}}
{{- $active := printf "{cluster=%q,hastate=\"active\"}" (include "baton.cluster" .) }}
{{- $nameservice := .Values.nameservice }}
groups:
  {{- (.Files.Get "files/gen/baton-alerts.yml" | fromYaml).groups | toYaml | nindent 2 }}
  - name: hdfs
    rules:
      - alert: HdfsNearlyFull
        expr: min by (cluster) (fs_namesystem_capacity_remaining{{ $active }} / fs_namesystem_capacity_total{{ $active }}) < 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Less than 15 % of the capacity of {{ $nameservice }} is free'
          description: 'Delete files, or raise datanode.replicas.'
      - alert: HdfsBlocksMissing
        expr: max by (cluster) (fs_namesystem_missing_blocks{{ $active }}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Some files of {{ $nameservice }} cannot be read, because no DataNode has their blocks'
          description: 'Start the DataNodes that are down. hdfs fsck / -list-corruptfileblocks names the files.'
      - alert: HdfsDataNodesDead
        # Hadoop's own count of dead DataNodes includes those that were removed on purpose.
        expr: max by (cluster) (fs_namesystem_num_live_data_nodes{{ $active }} - fs_namesystem_num_decom_live_data_nodes{{ $active }}) < {{ .Values.datanode.replicas }}
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Fewer than {{ .Values.datanode.replicas }} DataNodes of {{ $nameservice }} are in service'
          description: 'hdfs dfsadmin -report names the DataNodes that are dead or decommissioned, and kubectl describe pod says why a pod does not run.'
{{- end }}
