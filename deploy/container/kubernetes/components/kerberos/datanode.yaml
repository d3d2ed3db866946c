# With Kerberos, Hadoop starts a DataNode without root only if its web port uses HTTPS. Only the
# probe uses that port, so the DataNode signs its own certificate. WebHDFS cannot transfer files.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: datanode
spec:
  template:
    spec:
      containers:
        - name: datanode
          command: [sh, -ec]
          args:
            - |
              keytool -genkeypair -keyalg RSA -dname CN=datanode -validity 3650 \
                -keystore /tmp/web.jks -storetype jks -storepass no-secret -keypass no-secret
              exec hdfs datanode -D dfs.http.policy=HTTPS_ONLY \
                -D ssl.server.keystore.location=/tmp/web.jks \
                -D ssl.server.keystore.password=no-secret \
                -D hadoop.http.authentication.kerberos.endpoint.whitelist=/jmx
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  curl -kfsm 4 'https://localhost:9865/jmx?get=Hadoop:service=DataNode,name=DataNodeInfo::BPServiceActorInfo'
                  | grep -q 'NamenodeHaState[^a-z]*active'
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
            items: [{ key: datanode.keytab, path: keytab, mode: 288 }] # 0440
