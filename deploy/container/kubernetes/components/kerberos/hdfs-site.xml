<?xml version="1.0"?>
<!--
  The main hdfs-site.xml includes this file.

  No principal contains _HOST, because a pod calls from one address and is called at another, that
  of its Service. The reverse lookups of the two give different names.
-->
<configuration>
  <property>
    <name>dfs.namenode.kerberos.principal</name>
    <value>nn/namenode@EXAMPLE.COM</value>
  </property>
  <property>
    <name>dfs.namenode.keytab.file</name>
    <value>/etc/keytabs/keytab</value>
  </property>
  <property>
    <name>dfs.journalnode.kerberos.principal</name>
    <value>jn/baton-journalnode@EXAMPLE.COM</value>
  </property>
  <property>
    <name>dfs.journalnode.keytab.file</name>
    <value>/etc/keytabs/keytab</value>
  </property>
  <property>
    <name>dfs.datanode.kerberos.principal</name>
    <value>dn/datanode@EXAMPLE.COM</value>
  </property>
  <property>
    <name>dfs.datanode.keytab.file</name>
    <value>/etc/keytabs/keytab</value>
  </property>
  <property>
    <name>dfs.web.authentication.kerberos.principal</name>
    <value>*</value>
  </property>
  <property>
    <name>dfs.web.authentication.kerberos.keytab</name>
    <value>/etc/keytabs/keytab</value>
  </property>
  <property>
    <name>dfs.block.access.token.enable</name>
    <value>true</value>
  </property>
  <!-- With "privacy" here and in hadoop.rpc.protection, RPC and blocks are also encrypted. -->
  <property>
    <name>dfs.data.transfer.protection</name>
    <value>authentication</value>
  </property>
</configuration>
