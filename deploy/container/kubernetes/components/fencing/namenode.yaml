apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: namenode
spec:
  template:
    spec:
      serviceAccountName: namenode
      # Kustomize puts the containers into the order of this list, so it names all of them.
      initContainers:
        - name: hosts
        - name: controller
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
          volumeMounts:
            - { name: fencing, mountPath: /etc/fencing }
            - { name: power-switches, mountPath: /etc/power-switches }
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount }
        - name: format
      containers:
        - name: namenode
      volumes:
        - name: fencing
          configMap: { name: fencing, defaultMode: 365 } # 0555
        - name: power-switches
          secret: { secretName: power-switches, optional: true, defaultMode: 288 } # 0440
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
