<?xml version="1.0"?>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://mycluster</value>
  </property>
  <property>
    <name>ha.zookeeper.quorum</name>
    <value>baton-server-1:2181,baton-server-2:2181,baton-server-3:2181</value>
  </property>
  <!-- This file exists only with the component kerberos. -->
  <xi:include href="/etc/kerberos/core-site.xml"><xi:fallback/></xi:include>
</configuration>
