# The console needs the NameNodes' keytab, because JournalNodes answer only that principal.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: baton-console
spec:
  template:
    spec:
      containers:
        - name: console
          env:
            - { name: KRB5_CLIENT_KTNAME, value: /etc/keytabs/keytab }
            - { name: KRB5CCNAME, value: 'MEMORY:' }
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
