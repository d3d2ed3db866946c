apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: baton-journalnode
spec:
  template:
    spec:
      containers:
        - name: journalnode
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
            items: [{ key: journalnode.keytab, path: keytab, mode: 288 }] # 0440
