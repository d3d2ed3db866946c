<?xml version="1.0"?>
<!-- The main hdfs-site.xml includes this file, which only the controllers have. -->
<configuration>
  <property>
    <name>dfs.ha.fencing.methods</name>
    <value>shell(/etc/fencing/power-off.sh)</value>
  </property>
  <property>
    <name>baton.fencing.shell.checks</name>
    <value>shell(/etc/fencing/power-off.sh) => /etc/fencing/check.sh</value>
  </property>
</configuration>
