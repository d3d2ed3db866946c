# shellcheck shell=bash disable=SC2153
# Part of `step`: finds the obstacles before a step changes anything. A check calls `refuse` and
# goes on, so that the operator gets them all in one list.

is_converting() { [[ $KIND == conversion && $ROLE == nn1 ]]; }

check_host() {
  if [[ $KIND == new ]] && { runs namenode || runs datanode; }; then
    refuse "HDFS runs on this host, but these steps are for a new cluster. Run baton init on the NameNode's host, without --new."
  elif ! is_converting && runs namenode; then
    refuse "A NameNode runs on this host. Name its host first in baton init."
  fi
  [[ -d $CONF ]] || ! runs datanode || refuse "$CONF does not exist. Correct CONF in $HERE/plan.sh."
  check_restart datanode
  check_restart secondarynamenode
  if is_done installed; then return; fi
  check_keytabs
  [[ -e $STATE/replaced ]] || check_free_ports
  if [[ $ROLE == nn? ]] && $OWNS_FENCING; then check_fencing_login; fi
  if is_converting; then check_single_namenode; fi
  # The remaining checks need the new files.
  if ! merge_site_files 2>"$SCRATCH/errors"; then
    refuse "$(<"$SCRATCH/errors")"
    return
  fi
  is_done owns-daemons || check_no_daemon_data
  check_datanode_storage
  [[ $ROLE == nn? ]] || return 0
  copy_new_files
  check_namenode_start
  if is_converting; then check_namespace; else check_empty_name_directories; fi
  if [[ $ROLE == nn1 && -z $SERVER_HOSTS ]] && ! is_done znode; then check_zookeeper; fi
}

# Makes $SCRATCH/conf what $CONF will be, so that the account can try it.
copy_new_files() {
  mkdir -m 700 "$SCRATCH/conf"
  if [[ -d $CONF ]]; then cp -rs "$CONF/." "$SCRATCH/conf"; fi
  cp -r --remove-destination "$STATE/merged/conf/." "$SCRATCH/conf"
  chown -hR "$ACCOUNT" "$SCRATCH/conf"
  chmod 711 "$SCRATCH"
}

check_keytabs() {
  local entry
  for entry in "${KEYTABS[@]}"; do
    run_as "${entry%%:*}" test -r "${entry#*:}" ||
      refuse "${entry%%:*} cannot read ${entry#*:}. Create it with the principals that $HERE/steps.txt lists."
  done
}

check_free_ports() {
  if has_journal "$FOLDER" && listens "$FOLDER" "$JOURNAL_PORT"; then
    refuse "This host already has a JournalNode. Choose another host with baton init --journalnodes."
  fi
  if has_server "$FOLDER" && listens "$FOLDER" 2181; then
    refuse "This host already has a ZooKeeper server. To use it, run baton init with --zookeeper."
  fi
  local port ports=()
  if [[ $ROLE == nn? ]]; then ports=("$CONTROLLER_PORT"); fi
  if [[ $ROLE == nn2 ]]; then ports+=("$RPC_PORT"); fi
  for port in "${ports[@]}"; do
    ! listens "$FOLDER" "$port" || refuse "$ROLE and its controller need port $port. Stop the program that uses it."
  done
}

check_no_daemon_data() {
  if has_journal "$FOLDER" && [[ -e $(directories journal)/$NAMESERVICE ]]; then
    refuse "This host has the data of a JournalNode in $(directories journal)/$NAMESERVICE. Choose another host."
  fi
  if has_server "$FOLDER" && [[ -e $SERVER_DATA/version-2 ]]; then
    refuse "This host has the data of a ZooKeeper server in $SERVER_DATA. To use that server, run baton init with --zookeeper."
  fi
}

check_zookeeper() {
  local server port
  for server in $(tr , ' ' <<<"${QUORUM%%/*}"); do
    port=2181
    if [[ $server =~ ^(.*):([0-9]+)$ ]]; then server=${BASH_REMATCH[1]} port=${BASH_REMATCH[2]}; fi
    listens "${server//[][]/}" "$port" || continue
    ! zkcli stat "$ZNODE" ||
      refuse "Your ZooKeeper already has $ZNODE. If no other cluster uses it, run: baton zkcli -server $QUORUM deleteall $ZNODE"
    return
  done
  refuse "No ZooKeeper answers at $QUORUM. Start it."
}

# The controllers regularly run harmless commands through this login. A forced command would run instead.
check_fencing_login() {
  local remedy='or give baton init another method with -D dfs.ha.fencing.methods=METHOD' peer=$HOST1
  [[ $ROLE == nn2 ]] || peer=$HOST2
  [[ $(getent passwd "$ACCOUNT") != */@(nologin|false) ]] || refuse "sshfence needs a login shell for $ACCOUNT. Set one, $remedy."
  if sshd -T -C "user=$ACCOUNT,host=$peer,addr=$(getent ahosts "$peer" | sed 's/ .*//; q')" 2>>"$LOG" | grep -vx 'forcecommand none' | grep -q ^forcecommand; then
    refuse "sshd has a ForceCommand for $ACCOUNT, so sshfence would not work. Remove it, $remedy."
  fi
}

# The files may have been edited since the DataNode was started.
check_datanode_storage() {
  runs datanode && [[ $(owner_of datanode) == "$ACCOUNT" ]] || return 0
  [[ -z $(comm -23 <(locked_by datanode) <(directories data)) ]] ||
    refuse "The DataNode uses $(locked_by datanode | xargs), but its files say $(directories data | xargs). Set dfs.datanode.data.dir to the directories in use."
}

check_namenode_start() {
  local unit user answer
  unit=$(site_unit)
  if [[ -z $unit ]]; then
    check_new_unit
  else
    user=$(property "$unit" User)
    [[ ${user:-$ACCOUNT} == "$ACCOUNT" ]] || refuse "$unit runs as $user, but both NameNodes must run as $ACCOUNT."
    if ! runs namenode; then
      check_unit namenode "$unit"
    elif [[ -z $(running_unit namenode) ]]; then
      refuse "The NameNode runs outside $unit, so nothing shows that this unit works. Restart it with that unit, or remove the unit."
    fi
  fi
  # Beside a running NameNode, a JVM with the same flags would compete for its memory and ports.
  runs namenode || answer=$(CONF=$SCRATCH/conf namenode -help 2>&1) ||
    refuse "A NameNode does not start here with the new hadoop-env.sh, which is in $STATE/merged/conf: $(tail -n 5 <<<"$answer")"
}

# systemd may be unable to run what a shell can run, for example because of SELinux.
check_new_unit() {
  local unit=baton-init-trial-$$ properties
  mapfile -t properties < <(new_unit_variables | grep -v _LOGGER=)
  sed 's/^export //' "$STATE/merged/namenode.env" | replace "$STATE/merged/trial.env" 600 root
  properties+=("User=$ACCOUNT" "Environment=HADOOP_CONF_DIR=$SCRATCH/conf" "EnvironmentFile=$STATE/merged/trial.env")
  systemd-run --quiet --wait --collect "--unit=$unit" "${properties[@]/#/--property=}" "$HDFS" version </dev/null >>"$LOG" 2>&1 9>&- ||
    refuse "systemd cannot run $HDFS as $ACCOUNT: see journalctl -u $unit. With SELinux, give that file the type bin_t."
}

check_single_namenode() {
  if ! runs namenode; then
    refuse "No NameNode runs on this host. Start it, because it must write a checkpoint."
    return
  fi
  [[ $(owner_of namenode) == "$ACCOUNT" ]] ||
    refuse "The NameNode runs as $(owner_of namenode), not as $ACCOUNT. Run baton init again, with --user."
  [[ -z $WEB_PORT ]] || listens "$HOST1" "$WEB_PORT" ||
    refuse "The NameNode's web port is not $WEB_PORT, so the conversion would move it. Set dfs.namenode.http-address or https-address, and run baton init again."
  check_restart namenode
  check_serving "$OLD_ADDRESS"
}

check_serving() { # ADDRESS
  local answer
  if ! answer=$(dfsadmin "$1" -safemode get 2>&1); then
    refuse "The NameNode at $1 does not answer: $answer"
  elif [[ $answer != *'Safe mode is OFF'* ]]; then
    refuse "The NameNode is in safe mode, which a restart would end. Wait until it has ended, or end it yourself."
  fi
}

check_namespace() {
  runs namenode || return 0
  ! CONF=$SCRATCH/conf journal_exists ||
    refuse "The JournalNodes have edits from an earlier attempt. Run \"step undo\" on all hosts, and begin again."
  if ! holds namenode "$(directories name)"; then
    refuse "The NameNode uses $(locked_by namenode | xargs), but its files say $(directories name | xargs). Set dfs.namenode.name.dir to the directories in use."
    return
  fi
  local directory size=0
  while read -r directory; do
    if [[ -e $directory/previous || -n $(find "$directory/current" -name 'fsimage_rollback*') ]]; then
      refuse "An upgrade of HDFS is not finalized in $directory. Finalize it first."
    fi
    size=$((size + $(du -sm "$directory/current" | cut -f1)))
  done < <(directories name)
  (($(df -m --output=avail "$STATE" | tail -n 1) > 2 * size)) ||
    refuse "The backup needs up to $((2 * size)) MB in $STATE. Make room there."
}

check_empty_name_directories() {
  local directory
  while read -r directory; do
    [[ ! -e $directory || -z $(ls -A "$directory") ]] ||
      refuse "$directory is not empty, and may belong to another NameNode. Give baton init an empty directory for this host: -D dfs.namenode.name.dir.$NAMESERVICE.$ROLE=DIRECTORY"
  done < <(directories name)
}

# Refuses unless the JournalNodes and coordination servers of the other hosts answer.
check_other_daemons() { # REMEDY
  local host
  for host in $HOSTS; do
    [[ $host != "$FOLDER" ]] || continue
    if has_journal "$host" && ! listens "$host" "$JOURNAL_PORT"; then
      refuse "No JournalNode answers at $host:$JOURNAL_PORT. $1"
    elif has_server "$host" && ! listens "$host" 2181; then
      refuse "No coordination server answers at $host:2181. $1"
    fi
  done
}

check_undo_order() {
  if [[ $ROLE == nn2 ]]; then
    has_journal "$HOST2" || has_server "$HOST2" || return 0
    if is_done bootstrapped || runs namenode || ! has_stopped "$HOST1"; then
      check_other_daemons "Start it, because this step stops one of the others."
    fi
    return
  fi
  local why='still runs its daemons, or does not answer. Run "step undo" there first.'
  if ! has_stopped "$HOST2" || ! refuses "$HOST2" "$RPC_PORT"; then
    refuse "$HOST2 $why"
  elif is_done edits-shared && zkcli stat "$NN2_MARK"; then
    refuse "nn2 is only stopped, and could return. Run \"step undo\" on $HOST2 first. If that host has no NameNode any more, run: baton zkcli -server $QUORUM delete $NN2_MARK"
  fi
  if [[ $ROLE != nn1 ]] && { ! has_stopped "$HOST1" || nn1_needs_this_journal; }; then refuse "$HOST1 $why"; fi
}

# A silent host proves nothing: its daemons could return, and serve an outdated namespace.
has_stopped() { # HOST
  refuses "$1" "$CONTROLLER_PORT" &&
    { ! has_journal "$1" || refuses "$1" "$JOURNAL_PORT"; } && { ! has_server "$1" || refuses "$1" 2181; }
}

# A stopped controller alone does not show that its NameNode is a single one again.
nn1_needs_this_journal() {
  [[ -e $STATE/replaced ]] && has_journal "$FOLDER" && journal_exists && ! has_journal "$HOST1" || return 1
  if [[ $OLD_ADDRESS == @(localhost|127.*):* ]]; then ! refuses "$HOST1" "$RPC_PORT"; else ! is_nn1_single; fi
}

# Restoring the old files must not silently drop a later change, such as a new disk.
check_unedited_site_files() {
  [[ -e $STATE/replaced ]] || return 0
  local name path
  while read -r name; do
    path=$(readlink -m "$CONF/$name")
    [[ ! -e $STATE/before$path || $STATE/before$path -nt $path ]] ||
      cmp -s "$path" "$STATE/merged/conf/$name" || cmp -s "$path" "$STATE/before$path" ||
      refuse "$path was edited after the conversion. Repeat the edits that you want to keep in $STATE/before$path, which will replace it, or else touch that file."
  done < <(site_files)
}
