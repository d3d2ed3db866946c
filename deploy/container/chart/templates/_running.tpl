{{/*
These templates ask Kubernetes about the running installation. They give nothing for a new one, and
under `helm template`. During the move from kustomize, the pods run without their StatefulSets.
*/}}

{{- define "baton.runningSet" -}}
{{ lookup "apps/v1" "StatefulSet" (index . 0).Release.Namespace (include "baton.name" .) | toJson }}
{{- end }}

{{/* The number of a role's pods. A role in `stop` counts with the pods that it will have again. */}}
{{- define "baton.runningReplicas" -}}
{{- $name := include "baton.name" . }}
{{- with include "baton.runningSet" . | fromJson }}
  {{- max .spec.replicas (dig "metadata" "annotations" "baton-ha/replicas" 0 .) }}
{{- else }}
  {{- $count := 0 }}
  {{- range (lookup "v1" "Pod" (index . 0).Release.Namespace "").items }}
    {{- if eq (dig "metadata" "labels" "app" "" .) $name }}{{ $count = add1 $count }}{{ end }}
  {{- end }}
  {{- $count }}
{{- end }}
{{- end }}

{{- define "baton.isStopped" -}}
{{- with include "baton.runningSet" . | fromJson }}
  {{- if not (or .spec.replicas .status.replicas) }}true{{ end }}
{{- end }}
{{- end }}

{{/* The text of all site files of the NameNodes. */}}
{{- define "baton.runningSite" -}}
{{- $namespace := .Release.Namespace }}
{{- $pod := lookup "v1" "Pod" $namespace (print .Values.namePrefix "namenode-0") }}
{{- with include "baton.runningSet" (list . "namenode") | fromJson }}{{ $pod = .spec.template }}{{ end }}
{{- range dig "spec" "volumes" list $pod }}
  {{- if has .name (list "configuration" "kerberos") }}
    {{- range $file, $text := (lookup "v1" "ConfigMap" $namespace .configMap.name).data }}
      {{- if hasSuffix "-site.xml" $file }}{{ $text }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the text of site files and a key, and gives the key's value. */}}
{{- define "baton.valueIn" -}}
{{- $pattern := printf "<name>%s</name>\\s*<value>[^<]*" (regexQuoteMeta (last .)) }}
{{- regexFind $pattern (first .) | splitList ">" | last | trim }}
{{- end }}
