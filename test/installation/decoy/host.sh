#!/usr/bin/env bash
# host.sh COMMAND...: runs a command as an ordinary user in the checkout, on a host with a decoy cluster.
# It needs root, and mount, network and PID namespaces of its own, in which /tmp is the test's folder.
#
# The decoy can be found in every way in which Baton finds a real cluster. Each way has its own files.
# Afterwards, /tmp/contacts has one line for each connection, each program run and each file read.
set -euo pipefail
[[ $$ = 1 ]] || { echo 'host.sh must run in namespaces of its own' >&2; exit 2; }
decoy=/opt/decoy
user=(setpriv --reuid=65534 --regid=65534 --clear-groups)

ip link set lo up
layers=$(mktemp -d)
mount -t tmpfs none "$layers"
for folder in /etc /opt /usr/bin /var/lib /var/log; do
  mkdir -p "$layers/upper$folder" "$layers/work$folder"
  mount -t overlay none "$folder" \
    -o "strictatime,lowerdir=$folder,upperdir=$layers/upper$folder,workdir=$layers/work$folder"
done

files=()
put() { # FILE, with its text on standard input
  mkdir -p "${1%/*}"
  rm -f "$1"
  cat >"$1"
  files+=("$1")
}
site() { # DIRECTORY
  local name pair
  for name in core hdfs; do
    put "$1/$name-site.xml" < <(
      echo '<configuration>'
      for pair in fs.defaultFS=hdfs://decoy dfs.nameservices=decoy dfs.ha.namenodes.decoy=nn1,nn2 \
        dfs.ha.namenode.id=nn1 dfs.ha.automatic-failover.enabled=true 'dfs.ha.fencing.methods=shell(true)' \
        dfs.namenode.rpc-address.decoy.nn1=127.0.0.1:8020 dfs.namenode.rpc-address.decoy.nn2=127.0.0.1:9000 \
        'dfs.namenode.shared.edits.dir=qjournal://127.0.0.1:8485/decoy' ha.zookeeper.quorum=127.0.0.1:2181; do
        echo "<property><name>${pair%%=*}</name><value>${pair#*=}</value></property>"
      done
      echo '</configuration>'
    )
  done
}
program() { # FILE
  put "$1" <<<"#!/bin/sh
echo \"ran \$0 \$*\" >>/tmp/contacts
echo Environment=HADOOP_CONF_DIR=$decoy/of-unit"
  chmod 755 "$1"
}

for directory in /etc/hadoop/conf "$decoy"/of-{variable,process,unit} "$decoy"/{home,in-path}/etc/hadoop; do
  site "$directory"
done
for file in /etc/baton/zoo.cfg /etc/zookeeper/conf/zoo.cfg "$decoy/zookeeper/zoo.cfg"; do
  put "$file" <<<$'dataDir=/var/lib/zookeeper\nclientPort=2181\nserver.1=127.0.0.1:2888:3888'
done
for file in /usr/bin/{systemctl,journalctl} "$decoy"/{home,in-path}/bin/{hdfs,hadoop}; do
  program "$file"
done
put /etc/systemd/system/hadoop-hdfs-namenode.service <<<$'[Service]\nExecStart=/usr/bin/hdfs namenode'
put /etc/systemd/system/baton-zkfc.service.d/10-baton-adopt.conf <<<$'[Service]\nUser=hdfs'
put /etc/default/zookeeper <<<'JAVA_OPTS=-Xmx1g'
put /var/lib/baton-zkfc/decoy.nn1.events </dev/null
put /var/log/hadoop-hdfs/hadoop-hdfs-namenode.log <<<'ERROR of the decoy'
touch -a -d @0 "${files[@]}"
install -m 666 /dev/null /tmp/contacts

# The NameNode belongs to the same user, because Baton trusts the files of such a process.
read -r _ < <(HADOOP_CONF_DIR=$decoy/of-process "${user[@]}" \
  node test/installation/decoy/listen.mjs -Dproc_namenode)

code=0
HADOOP_CONF_DIR=$decoy/of-variable HADOOP_HOME=$decoy/home ZOOCFGDIR=$decoy/zookeeper \
  JVMFLAGS=-Djava.security.auth.login.config=$decoy/zookeeper/zoo.cfg PATH=$decoy/in-path/bin:$PATH \
  "${user[@]}" "$@" || code=$?
stat -c '%X %n' "${files[@]}" | sed -n 's/^[1-9][0-9]* /read /p' >>/tmp/contacts
exit "$code"
