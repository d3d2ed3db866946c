#!/bin/bash
# Hadoop's jars from Maven come without its scripts. This one takes the same arguments as bin/hdfs,
# reads hadoop-env.sh, and starts the main classes.
export HADOOP_HOME=/opt/hadoop HADOOP_CONF_DIR=${HADOOP_CONF_DIR:-/etc/hadoop/conf}
if [[ $1 == --config ]]; then HADOOP_CONF_DIR=$2 && shift 2; fi
if [[ "$1 $2" == '--daemon start' ]]; then
  nohup "$0" "${@:3}" </dev/null >>"/tmp/$3.log" 2>&1 &
  exit
fi
if [[ -e $HADOOP_CONF_DIR/hadoop-env.sh ]]; then . "$HADOOP_CONF_DIR/hadoop-env.sh"; fi
case $1 in
  namenode) class=hdfs.server.namenode.NameNode level=INFO ;;
  secondarynamenode) class=hdfs.server.namenode.SecondaryNameNode level=INFO ;;
  datanode) class=hdfs.server.datanode.DataNode level=INFO ;;
  journalnode) class=hdfs.qjournal.server.JournalNode level=INFO ;;
  zkfc) class=hdfs.tools.DFSZKFailoverController level=INFO ;;
  dfsrouter) class=hdfs.server.federation.router.DFSRouter level=INFO ;;
  dfs) class=fs.FsShell ;;
  dfsadmin) class=hdfs.tools.DFSAdmin ;;
  haadmin) class=hdfs.tools.DFSHAAdmin ;;
  getconf) class=hdfs.tools.GetConf ;;
  fsck) class=hdfs.tools.DFSck ;;
  version) class=util.VersionInfo ;;
  *) echo "usage: hdfs namenode|datanode|dfs|dfsadmin|haadmin|getconf|fsck ARGUMENTS" >&2; exit 2 ;;
esac
own_flags=HDFS_${1^^}_OPTS
# The JVM uses the archive only if the class path begins with the jars.
exec java "-Dproc_$1" -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
  -Djava.net.preferIPv4Stack=true "-Dlevel=${level:-ERROR}" $HADOOP_OPTS ${!own_flags} \
  -XX:SharedArchiveFile=/opt/hadoop/classes.jsa \
  -cp "/opt/hadoop/lib/*:$HADOOP_CONF_DIR:/opt/hadoop/conf${HADOOP_CLASSPATH:+:$HADOOP_CLASSPATH}" \
  "org.apache.hadoop.$class" "${@:2}"
