<?xml version="1.0"?>
<!--
  Sample for two NameNodes. Add these keys to your own file, or let baton init do that.
  They leave the data of NameNodes and DataNodes where it is. In a new cluster, also set
  dfs.namenode.name.dir and dfs.datanode.data.dir, because Hadoop's defaults are below /tmp.
-->
<configuration>
  <property>
    <name>dfs.nameservices</name>
    <value>mycluster</value>
  </property>
  <property>
    <name>dfs.ha.namenodes.mycluster</name>
    <value>nn1,nn2</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.mycluster.nn1</name>
    <value>nn1.example.com:8020</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.mycluster.nn2</name>
    <value>nn2.example.com:8020</value>
  </property>
  <property>
    <name>dfs.namenode.http-address.mycluster.nn1</name>
    <value>nn1.example.com:9870</value>
  </property>
  <property>
    <name>dfs.namenode.http-address.mycluster.nn2</name>
    <value>nn2.example.com:9870</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>qjournal://jn1.example.com:8485;jn2.example.com:8485;jn3.example.com:8485/mycluster</value>
  </property>
  <!-- Only for new JournalNodes: where they store the edits. Hadoop's default is below /tmp. -->
  <property>
    <name>dfs.journalnode.edits.dir</name>
    <value>/var/lib/hadoop/journal</value>
  </property>
  <!--
    With Hadoop 3.5 or later, add these two keys too, so that a busy cluster fails over quickly.
    They are unsafe with older releases of Hadoop, for which "A busy cluster" in
    deploy/manual/operation.md has other keys.
  <property>
    <name>dfs.ha.tail-edits.in-progress</name>
    <value>true</value>
  </property>
  <property>
    <name>dfs.ha.tail-edits.period</name>
    <value>100ms</value>
  </property>
  -->
  <property>
    <name>dfs.client.failover.proxy.provider.mycluster</name>
    <value>org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider</value>
  </property>
  <property>
    <name>dfs.ha.automatic-failover.enabled</name>
    <value>true</value>
  </property>
  <!--
    sshfence kills the old active NameNode while its host answers. If the host is lost, the failover
    relies on the lease of its controller. Hadoop's controller has no lease, and needs a second method
    that switches the host off: see deploy/manual/fencing.md.
  -->
  <property>
    <name>dfs.ha.fencing.methods</name>
    <value>sshfence(hdfs)</value>
  </property>
  <property>
    <name>dfs.ha.fencing.ssh.private-key-files</name>
    <value>/etc/baton/fencing/id_ecdsa</value>
  </property>
  <!--
    With this key, the controllers test the login to the other host every few minutes. They run no
    command there. "Rehearsals" in deploy/manual/fencing.md describes a fuller test.
  -->
  <property>
    <name>baton.fencing.ssh.rehearsal</name>
    <value>login</value>
  </property>
</configuration>
