{{- $role := list . "journalnode" }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tls.secret) }}
{{- /* Several journals can wait for the disk in parallel. One malloc arena saves memory. */}}
{{- $env := dict "UV_THREADPOOL_SIZE" "12" "MALLOC_ARENA_MAX" "1" }}
{{- include "baton.statefulSet" $role }}
      {{- include "baton.quorumAccount" $role | nindent 6 }}
      terminationGracePeriodSeconds: {{ include "baton.graceSeconds" . }}
      containers:
        - name: journalnode
          args: [journalnode]
          {{- include "baton.container" (append $role (dict "program" "baton" "env" $env)) | nindent 10 }}
            - { name: data, mountPath: /var/lib/hadoop }
            {{- include "baton.accountMount" . | nindent 12 }}
          {{- include "baton.quorumStop" "/etc/hadoop/conf" | nindent 10 }}
          {{- include "baton.containerPorts" (list . "journalnode" "rpc" "http") | nindent 10 }}
          # A JournalNode scans its edits when it starts, which can take long.
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            failureThreshold: 120
            terminationGracePeriodSeconds: 30
          # Ready only once the active NameNode writes to this pod again, if there is one. A rollout
          # or a drain that did not wait for that would end the NameNode.
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: {{ $scheme }} }
            # Until a network plugin knows the new pod, it may refuse it, as a stopped NameNode would.
            initialDelaySeconds: 15
            periodSeconds: 5
            timeoutSeconds: 4
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
      {{- include "baton.volumes" $role | nindent 6 }}
        {{- include "baton.accountVolume" . | nindent 8 }}
