<?xml version="1.0"?>
<!-- Only the superuser may call a controller. -->
<configuration>
  <property>
    <name>security.zkfc.protocol.acl</name>
    <value>hadoop</value>
  </property>
</configuration>
