apiVersion: v2
name: baton-client-agent
description: Lets the pods of each node leave a lost HDFS NameNode at once
type: application
version: 0.14.0
