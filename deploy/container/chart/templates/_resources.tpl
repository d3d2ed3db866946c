{{/* The resources of a container, completed with `defaultLimits`. The further argument is its own. */}}
{{- define "baton.resources" -}}
{{- $root := index . 0 }}{{ $role := index . 1 }}
{{- $resources := deepCopy (last . | default dict) }}
{{- with merge ($resources.limits | default dict) ($root.Values.defaultLimits | default dict) }}
  {{- $_ := set $resources "limits" . }}
{{- end }}
{{- range $kind, $limit := $resources.limits }}
  {{- $request := get ($resources.requests | default dict) $kind | default 0 }}
  {{- if gt (include "baton.amount" $request | float64) (include "baton.amount" $limit | float64) }}
    {{- fail (printf "Kubernetes would refuse the pods of %s, because their request for %s (%s) is above their limit (%s). Lower the request, or raise the limit." $role $kind (include "baton.text" $request) (include "baton.text" $limit)) }}
  {{- end }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{/* Takes a role, its HADOOP_HEAPSIZE_MAX and its resources. Refuses a heap that does not fit. */}}
{{- define "baton.checkHeap" -}}
{{- $role := index . 0 }}{{ $heap := include "baton.text" (index . 1 | default "") }}
{{- $limit := get ((last .).limits | default dict) "memory" }}
{{- if and $limit (regexMatch "^[0-9]+[kKmMgGtT]?$" $heap) }}
  {{- /* Java's units are powers of 1024, and Hadoop takes a bare number as MiB. */}}
  {{- $quantity := printf "%s%si" (regexFind "[0-9]+" $heap) (regexFind "[A-Z]" (upper $heap) | default "M") }}
  {{- if ge (include "baton.amount" $quantity | float64) (include "baton.amount" $limit | float64) }}
    {{- fail (printf "The kernel would kill the pods of %s, because their heap (%s) does not fit into their memory limit (%s). Lower the heap, or raise the limit to a third above it." $role $heap (include "baton.text" $limit)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A quantity of Kubernetes, such as 1.5Gi or 250m, as a plain number. */}}
{{- define "baton.amount" -}}
{{- $text := include "baton.text" . }}
{{- $number := regexFind "^[0-9.]+([eE][-+]?[0-9]+)?" $text }}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 }}
{{- $factor := get $factors (trimPrefix $number $text) }}
{{- if not (and $number $factor) }}
  {{- fail (printf "%s is not an amount of a resource. Write it as Kubernetes does, such as 2Gi or 250m." $text) }}
{{- end }}
{{- mulf $number $factor }}
{{- end }}
