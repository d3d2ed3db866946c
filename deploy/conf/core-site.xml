<?xml version="1.0"?>
<!-- Sample for two NameNodes. Add these keys to your own file, and replace the hosts of example.com. -->
<configuration>
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://mycluster</value>
  </property>
  <!-- The coordination service: Baton's server, or any ZooKeeper. -->
  <property>
    <name>ha.zookeeper.quorum</name>
    <value>zk1.example.com:2181,zk2.example.com:2181,zk3.example.com:2181</value>
  </property>
</configuration>
