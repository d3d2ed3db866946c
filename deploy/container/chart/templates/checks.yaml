{{- /* Refuses the values that the schema cannot judge. check-hook.yaml compares them with the cluster. */}}
{{- $values := .Values }}
{{- $roles := list "server" "journalnode" "namenode" "datanode" }}

{{- /* Other objects depend on these keys, so only the chart may set them. */}}
{{- $ownKeys := dict
  "fs\\.defaultFS|dfs\\.nameservices" "the value nameservice"
  "dfs\\.ha\\.namenodes\\..*|dfs\\.ha\\.namenode\\.id|dfs\\.namenode\\.(rpc|https?)-address.*" "namenode.replicas"
  "dfs\\.namenode\\.shared\\.edits\\.dir.*" "journalnode.replicas"
  "ha\\.zookeeper\\.quorum|server\\.\\d+|clientPort" "server.replicas"
  "dfs\\.(namenode\\.name|journalnode\\.edits|datanode\\.data)\\.dir|dataDir" "the volume of each pod"
  "hadoop\\.security\\.authentication" "kerberos.enabled"
  "hadoop\\.rpc\\.protection|dfs\\.data\\.transfer\\.protection" "kerberos.protection"
  "dfs\\.http\\.policy" "tls.secret" }}
{{- /* A site whose DataNodes run outside the chart needs its own file to remove one. */}}
{{- if $values.datanode.replicas }}{{ $_ := set $ownKeys "dfs\\.hosts\\.exclude" "datanode.replicas" }}{{ end }}
{{- range $role := append $roles "common" }}
  {{- range $file := list "coreSite" "hdfsSite" "zooCfg" }}
    {{- range $key, $_ := get (get $values $role) $file | default dict }}
      {{- range $pattern, $source := $ownKeys }}
        {{- if regexMatch (printf "^(%s)$" $pattern) $key }}
          {{- fail (printf "Remove %s from %s.%s. The chart derives that key from %s." $key $role $file $source) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* A command or a URL can spell a password in any way, and a ConfigMap is no place for one. */}}
{{- range $role := concat $roles (list "common" "client" "console" "httpfs" "jobs") }}
  {{- range $file := list "coreSite" "hdfsSite" }}
    {{- range $key, $value := get (get $values $role | default dict) $file | default dict }}
      {{- if and $value (regexMatch "^baton\\.(zkfc\\.notify|events\\.redis\\.url|fencing\\.shell\\.checks)(\\.|$)" $key) (not (hasPrefix "@" (toString $value))) }}
        {{- fail (printf "%s in %s.%s can carry a password. Put its value into a Secret, add that to %s.volumes and volumeMounts, and set the key to @/path/file." $key $role $file $role) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $replicas := int $values.namenode.replicas }}
{{- $listed := int ($values.namenode.listed | default $replicas) }}
{{- if lt $listed $replicas }}
  {{- fail "namenode.listed is below namenode.replicas. Remove namenode.listed." }}
{{- end }}
{{- if and $values.kerberos.enabled (not (and $values.kerberos.realm (or $values.kerberos.kdcs $values.kerberos.krb5Conf))) }}
  {{- fail "Kerberos needs kerberos.realm, and kerberos.kdcs or kerberos.krb5Conf." }}
{{- end }}
{{- if and (not $values.kerberos.enabled) (or $values.kerberos.realm $values.kerberos.kdcs $values.kerberos.krb5Conf) }}
  {{- fail "The values name a realm or a KDC, but HDFS would run without Kerberos. Set kerberos.enabled=true, or remove them." }}
{{- end }}
{{- with $values.fencing.scripts }}
  {{- if not (or (hasKey . "power-off.sh") (hasKey . "check.sh") (hasKey . "target-node.sh")) }}
    {{- fail "No script of fencing.scripts would run. Name them power-off.sh and check.sh." }}
  {{- end }}
{{- end }}
{{- if and $values.httpfs.enabled (not (and $values.kerberos.enabled $values.tls.secret)) }}
  {{- fail "HttpFS needs kerberos.enabled and tls.secret. Otherwise everybody who reaches it could act as any user." }}
{{- end }}
{{- if and $values.backup.restore (not $values.backup.claim) }}
  {{- fail "backup.restore needs backup.claim, the claim with the backups." }}
{{- end }}
{{- if and (not (has "namenode" $values.stop)) (or (has "journalnode" $values.stop) (has "server" $values.stop)) }}
  {{- fail "Add namenode to stop. The NameNodes need the JournalNodes and the coordination servers." }}
{{- end }}
