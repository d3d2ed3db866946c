{{- $role := list . "namenode" }}
{{- $name := include "baton.name" $role }}
{{- /*
The controller keeps the addresses of the JournalNodes and the other NameNodes in the NameNode's
/etc/hosts, so that a failover does not wait for a lost DNS pod.
*/}}
{{- $controllerEnv := dict "BATON_NAMENODE_HOSTS_FILE" "/run/namenode-hosts/hosts" }}
{{- /* The first flag is Hadoop's default. The second lets the controller prove a deadlock. */}}
{{- $nameNodeEnv := dict "HDFS_NAMENODE_OPTS" "-Dhadoop.security.logger=INFO,RFAS -XX:+StartAttachListener" }}
{{- if .Values.racks.enabled }}{{ $_ := set $nameNodeEnv "RACK_LABEL" .Values.racks.label }}{{ end }}
{{- include "baton.statefulSet" $role }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ include "baton.graceSeconds" . }}
      # The controller must see its NameNode's process, to prove that it has exited and to freeze it
      # if the pod is cut off. Otherwise every such failover would wait for a person.
      shareProcessNamespace: true
      initContainers:
        # A sidecar: it starts before the NameNode, and ends after it.
        - name: controller
          restartPolicy: Always
          {{- if .Values.kerberos.enabled }}
          # The web port has only metrics and probes, and Prometheus has no ticket.
          args: [zkfc, -D, hadoop.http.authentication.type=simple]
          {{- else }}
          args: [zkfc]
          {{- end }}
          {{- include "baton.container" (append $role (dict "program" "baton" "env" $controllerEnv "resources" .Values.namenode.controllerResources)) | nindent 10 }}
            - { name: data, mountPath: /var/lib/hadoop }
            - { name: namenode-hosts, mountPath: /run/namenode-hosts }
            {{- include "baton.accountMount" . | nindent 12 }}
            {{- if .Values.fencing.enabled }}
            - { name: fencing, mountPath: /etc/fencing }
            - { name: power-switches, mountPath: /etc/power-switches }
            {{- end }}
          {{- include "baton.containerPorts" (list . "namenode" "controller" "metrics") | nindent 10 }}
          lifecycle:
            postStart:
              exec:
                command:
                  - sh
                  - -ec
                  - |
                    rm -f /var/lib/hadoop/may-stop
                    cp /etc/hosts /run/namenode-hosts/hosts # It must exist before it is mounted.
            # The NameNode's hook waits for the lock. In both hooks, the kill ends a process that
            # ignores SIGTERM, for which the kubelet would wait the whole grace period.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    main=$(pidof tini)
                    {
                      flock 9
                      {{ include "baton.node" . }} /etc/hadoop/conf/await-peers.mjs http://127.0.0.1:9872/health/active |
                        tee "/proc/$main/fd/1"
                      sh /etc/hadoop/conf/switch-over.sh
                    } 9>/dev/shm/stop.lock
                    (sleep 90; kill -9 "$main") >/dev/null 2>&1 &
          # A standby is ready once it can take over, so a rolling update waits for that.
          readinessProbe:
            httpGet: { path: /health/ready, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /health/live, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 90
        - name: format
          command: [sh, /etc/hadoop/conf/format.sh]
          {{- include "baton.container" (append $role (dict "program" "hadoop" "env" (dict "RESTORE" .Values.backup.restore))) | nindent 10 }}
            - { name: data, mountPath: /var/lib/hadoop }
        {{- if .Values.activeService.enabled }}
        # A sidecar too, because a deleted pod's NameNode can still become active while it waits.
        - name: service
          restartPolicy: Always
          command: [/etc/hadoop/conf/claim-service.sh, {{ $name }}-active]
          {{- include "baton.container" (append $role (dict "program" "baton" "resources" .Values.activeService.resources)) | nindent 10 }}
            {{- include "baton.accountMount" . | nindent 12 }}
        {{- end }}
      containers:
        - name: namenode
          command: [hdfs, namenode]
          {{- with .Values.namenode.args }}
          args: {{ toJson . }}
          {{- end }}
          {{- include "baton.container" (append $role (dict "program" "hadoop" "env" $nameNodeEnv)) | nindent 10 }}
            - { name: data, mountPath: /var/lib/hadoop }
            - { name: namenode-hosts, mountPath: /etc/hosts, subPath: hosts }
            - { name: leaving-datanodes, mountPath: /etc/leaving-datanodes }
            {{- if .Values.racks.enabled }}
            {{- include "baton.accountMount" . | nindent 12 }}
            {{- end }}
          {{- include "baton.containerPorts" (list . "namenode" "rpc" "http") | nindent 10 }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    timeout 45 sh /etc/hadoop/conf/await-switchover.sh || flock /dev/shm/stop.lock true
                    (sleep 60; kill -9 -1) >/dev/null 2>&1 &
          # There is no liveness probe, because it would kill a NameNode that is busy or frozen. The
          # controller kills a NameNode that hangs, and Kubernetes restarts it.
          readinessProbe:
            tcpSocket: { port: rpc }
      {{- include "baton.volumes" $role | nindent 6 }}
        {{- include "baton.accountVolume" . | nindent 8 }}
        - name: namenode-hosts
          emptyDir: { medium: Memory }
        - name: leaving-datanodes
          configMap: { name: {{ .Values.namePrefix }}leaving-datanodes, optional: true }
        {{- if .Values.fencing.enabled }}
        - name: fencing
          configMap: { name: {{ .Values.namePrefix }}fencing, defaultMode: 365 } # 0555
        - name: power-switches
          secret: { secretName: {{ quote .Values.fencing.secret }}, optional: true, defaultMode: 288 } # 0440
---
# The name is fixed, so that a changed script reaches the controllers without a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Values.namePrefix }}fencing
  labels: {{ include "baton.labels" $role }}
data:
  api.sh: {{ .Files.Get "files/api.sh" | toJson }}
  {{- merge (deepCopy .Values.fencing.scripts) ((.Files.Glob "files/fencing/*").AsConfig | fromYaml) | toYaml | nindent 2 }}
        {{- end }}
