<?xml version="1.0"?>
<!-- For NameNodes, controllers, JournalNodes and DataNodes. Each NameNode has the name of its pod. -->
<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
  <property>
    <name>dfs.nameservices</name>
    <value>mycluster</value>
  </property>
  <property>
    <name>dfs.ha.namenodes.mycluster</name>
    <value>namenode-0,namenode-1</value>
  </property>
  <property>
    <name>dfs.ha.namenode.id</name>
    <value>${env.POD_NAME}</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.mycluster.namenode-0</name>
    <value>namenode-0:8020</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.mycluster.namenode-1</name>
    <value>namenode-1:8020</value>
  </property>
  <property>
    <name>dfs.namenode.http-address.mycluster.namenode-0</name>
    <value>namenode-0:9870</value>
  </property>
  <property>
    <name>dfs.namenode.http-address.mycluster.namenode-1</name>
    <value>namenode-1:9870</value>
  </property>
  <!-- The pod's address changes with every start: NameNodes and controllers listen on all addresses. -->
  <property>
    <name>dfs.namenode.rpc-bind-host</name>
    <value>0.0.0.0</value>
  </property>
  <property>
    <name>dfs.namenode.http-bind-host</name>
    <value>0.0.0.0</value>
  </property>
  <!-- The addresses of DataNodes in pods have no names. -->
  <property>
    <name>dfs.namenode.datanode.registration.ip-hostname-check</name>
    <value>false</value>
  </property>
  <property>
    <name>dfs.namenode.name.dir</name>
    <value>file:///var/lib/hadoop/name</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>qjournal://baton-journalnode-0:8485;baton-journalnode-1:8485;baton-journalnode-2:8485/mycluster</value>
  </property>
  <property>
    <name>dfs.journalnode.edits.dir</name>
    <value>/var/lib/hadoop/journal</value>
  </property>
  <property>
    <name>dfs.datanode.data.dir</name>
    <value>file:///var/lib/hadoop/data</value>
  </property>
  <property>
    <name>dfs.client.failover.proxy.provider.mycluster</name>
    <value>org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider</value>
  </property>
  <property>
    <name>dfs.ha.automatic-failover.enabled</name>
    <value>true</value>
  </property>
  <!--
    No method works from pod to pod: there is no sshd to log in to. The controller beside the old
    active NameNode fences it without a method. Hadoop requires a method, so this one always fails.
  -->
  <property>
    <name>dfs.ha.fencing.methods</name>
    <value>shell(/bin/false)</value>
  </property>
  <!-- Waits for the coordination service, and does there what -formatZK does. -->
  <property>
    <name>baton.zkfc.unattended</name>
    <value>true</value>
  </property>
  <!-- The controller stops only with its pod, so it does not keep the active role for a restart. -->
  <property>
    <name>baton.zkfc.on-stop</name>
    <value>hand-over</value>
  </property>
  <property>
    <name>baton.zkfc.state-dir</name>
    <value>/var/lib/hadoop/baton-zkfc</value>
  </property>
  <!-- Answers the probes. -->
  <property>
    <name>baton.zkfc.http-address</name>
    <value>9872</value>
  </property>
  <!-- This file exists only with the component kerberos. -->
  <xi:include href="/etc/kerberos/hdfs-site.xml"><xi:fallback/></xi:include>
</configuration>
