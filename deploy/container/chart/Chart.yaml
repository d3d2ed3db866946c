apiVersion: v2
name: baton-ha
description: HDFS with Baton's failover controllers, coordination servers and JournalNodes
version: 0.14.0
appVersion: 0.14.0
kubeVersion: '>=1.29.0-0'
