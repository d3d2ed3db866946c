apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: namenode
spec:
  template:
    spec:
      # Kustomize puts the containers into the order of this list, and the controller must be first.
      initContainers:
        - name: controller
          # The web port has only metrics and probes, and Prometheus has no ticket.
          args: [zkfc, -D, hadoop.http.authentication.type=simple]
          # Commands log in with the keytab, so the preStop hook can request its switchover.
          env:
            - { name: KRB5_CLIENT_KTNAME, value: /etc/keytabs/keytab }
            - { name: KRB5CCNAME, value: 'MEMORY:' }
            - name: CLIENT_JVMFLAGS
              value: >-
                -Djava.security.auth.login.config=/etc/kerberos/jaas.conf
                -Dzookeeper.server.principal=zookeeper/baton-server-1
          volumeMounts:
            - { name: keytab, mountPath: /etc/keytabs }
            - { name: kerberos, mountPath: /etc/kerberos }
            - { name: kerberos, mountPath: /etc/krb5.conf, subPath: krb5.conf }
        - name: format
          volumeMounts:
            - { name: keytab, mountPath: /etc/keytabs }
            - { name: kerberos, mountPath: /etc/kerberos }
            - { name: kerberos, mountPath: /etc/krb5.conf, subPath: krb5.conf }
      containers:
        - name: namenode
          # Commands such as `hdfs dfs` log in with the keytab.
          env:
            - { name: KRB5KEYTAB, value: /etc/keytabs/keytab }
            - { name: KRB5PRINCIPAL, value: nn/namenode }
          volumeMounts:
            - { name: keytab, mountPath: /etc/keytabs }
            - { name: kerberos, mountPath: /etc/kerberos }
            - { name: kerberos, mountPath: /etc/krb5.conf, subPath: krb5.conf }
      volumes:
        - name: kerberos
          configMap: { name: kerberos }
        - name: keytab
          secret:
            secretName: keytabs
            items: [{ key: namenode.keytab, path: keytab, mode: 288 }] # 0440
