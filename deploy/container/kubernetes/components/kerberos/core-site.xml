<?xml version="1.0"?>
<!-- The main core-site.xml includes this file. -->
<configuration>
  <property>
    <name>hadoop.security.authentication</name>
    <value>kerberos</value>
  </property>
  <!-- Lets only the NameNodes write to the journals. -->
  <property>
    <name>hadoop.security.authorization</name>
    <value>true</value>
  </property>
  <!-- NameNodes, controllers and JournalNodes are the superuser. -->
  <property>
    <name>hadoop.security.auth_to_local</name>
    <value>
      RULE:[2:$1/$2@$0](nn/namenode@EXAMPLE.COM)s/.*/hadoop/
      RULE:[2:$1/$2@$0](jn/baton-journalnode@EXAMPLE.COM)s/.*/hadoop/
      DEFAULT
    </value>
  </property>
  <property>
    <name>hadoop.http.authentication.type</name>
    <value>kerberos</value>
  </property>
  <property>
    <name>hadoop.http.authentication.kerberos.principal</name>
    <value>*</value>
  </property>
  <property>
    <name>hadoop.http.authentication.kerberos.keytab</name>
    <value>/etc/keytabs/keytab</value>
  </property>
  <!-- The login of the controllers and the commands to the coordination service. -->
  <property>
    <name>java.security.auth.login.config</name>
    <value>/etc/kerberos/jaas.conf</value>
  </property>
  <property>
    <name>zookeeper.server.principal</name>
    <value>zookeeper/baton-server-1@EXAMPLE.COM</value>
  </property>
  <property>
    <name>ha.zookeeper.acl</name>
    <value>sasl:nn/namenode@EXAMPLE.COM:rwcda</value>
  </property>
</configuration>
