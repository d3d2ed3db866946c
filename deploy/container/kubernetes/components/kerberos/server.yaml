apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: baton-server
spec:
  template:
    spec:
      containers:
        - name: server
          # A zoo.cfg cannot include another file, so the two are joined at each start.
          command: [tini, -s, --, sh, -ec]
          args:
            - |
              awk 1 /etc/baton/zoo.cfg /etc/kerberos/zoo.cfg >/dev/shm/zoo.cfg
              exec baton server /dev/shm/zoo.cfg
          env:
            - name: SERVER_JVMFLAGS
              value: >-
                -Djava.security.auth.login.config=/etc/kerberos/jaas.conf
                -Dzookeeper.authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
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
            items: [{ key: server.keytab, path: keytab, mode: 288 }] # 0440
