apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: baton-server
spec:
  template:
    spec:
      containers:
        - name: server
          env:
            - name: SERVER_JVMFLAGS
              value: >-
                -Djava.security.auth.login.config=/etc/kerberos/jaas.conf
                -Dzookeeper.authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
                -Dzookeeper.quorum.auth.enableSasl=true
                -Dzookeeper.quorum.auth.learnerRequireSasl=true
                -Dzookeeper.quorum.auth.serverRequireSasl=true
                -Dzookeeper.quorum.auth.kerberos.servicePrincipal=zookeeper/baton-server-1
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
