<?xml version="1.0"?>
<configuration>
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://mycluster</value>
  </property>
  <property>
    <name>ha.zookeeper.quorum</name>
    <value>baton-server-1:2181,baton-server-2:2181,baton-server-3:2181</value>
  </property>
</configuration>
