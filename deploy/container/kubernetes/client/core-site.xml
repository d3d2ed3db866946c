<?xml version="1.0"?>
<configuration>
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://mycluster</value>
  </property>
  <!-- With Kerberos, move this property out of the comment.
  <property>
    <name>hadoop.security.authentication</name>
    <value>kerberos</value>
  </property>
  -->
</configuration>
