# shellcheck shell=bash disable=SC2153
# Part of `step`: finds, asks, stops and starts Hadoop's daemons, with or without systemd units.

# Runs a command with no more of an environment than a unit has.
run_as() { # USER COMMAND...
  local variables=("PATH=$PATH" "LANG=${LANG:-C.UTF-8}" "HADOOP_CONF_DIR=$CONF")
  if [[ -d $JAVA ]]; then variables+=("JAVA_HOME=$JAVA"); fi
  env -i "${variables[@]}" runuser -u "$1" -- "${@:2}" </dev/null 9>&-
}

# With Kerberos, the command gets a ticket of the NameNode, which is the superuser.
run_as_superuser() {
  local cache=FILE:$TICKETS/cache
  if [[ -n $PRINCIPAL ]]; then run_as "$ACCOUNT" kinit -c "$cache" -k -t "$KEYTAB" "$PRINCIPAL" || return; fi
  run_as "$ACCOUNT" env "KRB5CCNAME=$cache" "$@"
}

# The variables may be secret and come from another user, so they reach neither a command line nor
# a process of root.
run_with() { # ASSIGNMENTS USER COMMAND...
  # shellcheck disable=SC2016
  run_as "$2" bash -c 'set -a; eval "$(cat <&3)"; exec "$@" 3<&-' bash "${@:3}" 3<<<"$1"
}

# Runs a tool of the NameNode, whose output must not go to the log file of the daemon.
namenode() {
  local variable assignments
  assignments=$(<"$STATE/merged/tools.env")
  for variable in "${NAMENODE_VARIABLES[@]}"; do
    if [[ $variable == @(HADOOP_LOGFILE|HADOOP_ROOT_LOGGER)=* ]]; then continue; fi
    assignments+=$(printf '\nexport %q' "$variable")
  done
  run_with "$assignments" "$ACCOUNT" "$HDFS" namenode "$@"
}

# A checkpoint may take an hour, but Hadoop 3.4's client gives up after two minutes by default.
dfsadmin() {
  run_as_superuser "$HDFS" dfsadmin -Dipc.client.rpc-timeout.ms=0 -Dipc.client.ping=true -fs "hdfs://$1" "${@:2}"
}

baton() { run_as_superuser baton "$@"; }

connect() { LC_ALL=C timeout 5 bash -c ": </dev/tcp/$1/$2" 2>&1; }
listens() { connect "$1" "$2" >/dev/null; }
refuses() { [[ $(connect "$1" "$2") == *'Connection refused'* ]]; }

pids_of() { pgrep --ns $$ --nslist pid -f -- "^[^ ]*(java|jsvc)[^ ]* (.* )?-Dproc_$1( |\$)" "${@:2}"; }
runs() { pids_of "$1" >/dev/null; }
main_pid_of() { pids_of "$1" | head -n 1; }
seconds_of() { ps -o etimes= -p "$(main_pid_of "$1")"; }
owner_of() { stat -c %U "/proc/$(main_pid_of "$1")"; }

# Lists the storage directories that a daemon really uses, whatever its files say.
locked_by() {
  local pid
  for pid in $(pids_of "$1"); do
    find "/proc/$pid/fd" -lname '*/in_use.lock' -printf '%l\n' 2>>"$LOG" || continue
  done | sed 's,/in_use.lock$,,' | sort -u
}

holds() { [[ $(locked_by "$1") == "$2" ]]; }

# Prints the unit of a running daemon. One that was started by hand may be in the unit of sshd or
# cron, which does not count.
running_unit() {
  local pid unit
  pid=$(main_pid_of "$1")
  unit=$(sed -n 's,.*/system\.slice/\(.*/\)\?\([^/]*\.service\)$,\2,p' "/proc/$pid/cgroup" | head -n 1)
  if [[ -z $unit || (${unit,,} != *$1* && $(property "$unit" MainPID) != "$pid") ]]; then
    # The su in an init script can move the daemon out of its unit, into a session.
    unit=$(installed_unit "$1")
    [[ -n $unit && $(property "$unit" ActiveState) == active ]] || return 0
    [[ $(property "$unit" SourcePath) == */init.d/* || $(property "$unit" MainPID) == "$pid" ]] || return 0
  fi
  echo "$unit"
}

# The name must end with that of the daemon, unlike namenode-exporter.service.
installed_unit() {
  systemctl list-unit-files --no-legend --type=service | cut -d ' ' -f 1 |
    grep -i "$1\.service\$" | grep -iv "secondary.*$1" | head -n 1
}

property() { systemctl show --value --property="$2" "$1"; }

# "systemctl disable" would also remove a linked unit itself, and disable the units in its Also=.
disable_unit() {
  if [[ $(property "$1" SourcePath) == */init.d/* ]]; then
    logged systemctl disable "$1"
  else
    logged rm -f "$UNITS"/*.{wants,requires}/"$1"
    systemctl daemon-reload
  fi
}

# An exiting JVM loses its command line first. Hadoop's scripts refuse a start while its pid exists.
has_ended() { ! runs "$1" && ! kill -0 "${@:2}" 2>/dev/null; } # DAEMON PID...

stop_daemon() {
  runs "$1" || return 0
  say "Stopping the $1"
  local pids
  mapfile -t pids < <(pids_of "$1")
  STOPPING=("$1" "$(running_unit "$1")" "${pids[@]}")
  finish_stop
}

# A clean-up calls this too, because it must not take a daemon that is exiting for one that runs.
finish_stop() {
  [[ -v STOPPING ]] || return 0
  local daemon=${STOPPING[0]} unit=${STOPPING[1]}
  # A unit's command may fail, and the daemon may end by itself, so only the wait below decides.
  if [[ -n $unit ]]; then systemctl stop "$unit" >>"$LOG" 2>&1 || true; fi
  pids_of "$daemon" | xargs -r kill 2>>"$LOG" || true
  await 120 "The $daemon does not stop." has_ended "$daemon" "${STOPPING[@]:2}"
  unset STOPPING
}

# A DataNode reads the list of NameNodes when it starts.
restart_datanode() {
  if runs datanode && [[ ! -e $STATE/datanode ]]; then remember datanode; fi
  stop_daemon datanode
  start_as_before datanode
  rm -f "$STATE/datanode"
}

# The standby writes the checkpoints, and Hadoop refuses to start a SecondaryNameNode beside it.
retire_secondary() {
  runs secondarynamenode || return 0
  local unit
  unit=$(running_unit secondarynamenode)
  remember secondarynamenode
  if [[ -n $unit ]]; then disable_unit "$unit"; fi
  stop_daemon secondarynamenode
}

# "enable --now" does not start an init script, and its unit may count as active without a process.
start_with_unit() { # DAEMON UNIT
  logged systemctl enable "$2"
  if runs "$1"; then logged systemctl start "$2"; else logged systemctl restart "$2"; fi
}

start_namenode() {
  local unit
  unit=$(<"$STATE/namenode-unit")
  say "Starting $ROLE with $unit"
  start_with_unit namenode "$unit"
  await 60 "$ROLE does not start. See journalctl -u $unit, and its log." runs namenode
  await 3600 "$ROLE does not open its port. See journalctl -u $unit." \
    has_started "$unit" "$(property "$unit" NRestarts)"
}

has_started() { # UNIT RESTARTS
  if ! runs namenode || ! systemctl -q is-active "$1" || [[ $(property "$1" NRestarts) != "$2" ]]; then
    fail "$ROLE has exited. See journalctl -u $1, and its log."
  fi
  listens "$FOLDER" "$RPC_PORT"
}

disable_namenode() {
  stop_daemon namenode
  if [[ -e $STATE/replaced && -e $STATE/namenode-unit ]]; then
    disable_unit "$(<"$STATE/namenode-unit")"
    logged systemctl stop "$(<"$STATE/namenode-unit")"
  fi
}

create_znode() {
  say "Creating the znode for the election"
  REMEDY="If the znode exists and no other cluster uses it, remove it with baton zkcli deleteall." \
    logged baton zkfc -formatZK -nonInteractive
}

zkcli() {
  local flags=''
  if [[ -n $PRINCIPAL ]]; then
    echo "Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=\"$KEYTAB\" principal=\"$PRINCIPAL\"; };" >"$SCRATCH/jaas.conf"
    flags=-Djava.security.auth.login.config=$SCRATCH/jaas.conf
  fi
  CLIENT_JVMFLAGS=$flags command baton zkcli -server "$QUORUM" "$@" </dev/null >>"$LOG" 2>&1
}

# The znode would stop a later conversion. HDFS is down now, so a failure must not end the step.
remove_znode() {
  zkcli deleteall "$ZNODE" || { has_server "$HOST1" && has_server "$HOST2"; } ||
    say "The znode could not be removed. Run: baton zkcli -server $QUORUM deleteall $ZNODE"
}

journal_exists() {
  if has_journal "$FOLDER"; then
    [[ -e $(directories journal)/$NAMESERVICE/current/VERSION ]]
  else
    baton journal ls --json 2>>"$LOG" | grep -q '"writerEpoch": [0-9]'
  fi
}

start_controller() {
  say "Starting the controller"
  mark controller
  logged systemctl enable --now baton-zkfc
}

# A NameNode without HA calls itself active too, but has no controller.
is_nn1_active() {
  listens "$CONTROLLER_HOST1" "$CONTROLLER_PORT" && [[ $(baton haadmin -getServiceState nn1 2>>"$LOG") == active ]]
}

is_nn1_single() { baton status --json 2>>"$LOG" | grep -q '"without-ha"'; }

can_fail_over() { baton status >>"$LOG" 2>&1; }

# Sets `status`. The exit code shows neither whether the NameNodes were compared, nor a difference.
# If a starting or busy standby lacks DataNodes, the comparison has no result yet.
read_comparison() {
  status=$(baton status --json 2>>"$LOG") || true
  [[ $status == *'"differences":'* && $status != *'does not hear these DataNodes now'* ]]
}

# baton status allows a standby 15 s to hear the DataNodes.
await_equal_standby() {
  local status
  say "Comparing nn2 with nn1"
  while runs namenode && (($(seconds_of namenode) < 20)); do sleep 1; done
  await 60 "nn2 could not be compared with nn1, or does not hear all DataNodes yet, so its controller was not started. See baton status, and $LOG. To do without the comparison, run: systemctl start baton-zkfc" \
    read_comparison
  sed -n 's/^ *"text": "\(.* could not be compared: .*\)"$/- Check this by hand: \1/p' <<<"$status"
  [[ $status == *'"standby-differs"'* ]] || return 0
  baton status | sed -n '/^WARNING nn2/,/^$/p' >&2
  fail "nn2 would not serve the same HDFS as nn1, so its controller was not started. A DataNode that it lacks needs \"step prepare\". To accept the difference, run: systemctl start baton-zkfc"
}

await_service() {
  await 300 "nn1 does not become active. baton status says why." is_nn1_active
  await_blocks "$HOST1:$RPC_PORT" "Check that the DataNodes run."
}

await_blocks() { # ADDRESS REMEDY
  say "Waiting until the DataNodes have reported their blocks to $1"
  await 1800 "$1 is still in safe mode. $2" has_left_safe_mode "$1" "$2"
}

has_left_safe_mode() { # ADDRESS REMEDY
  runs namenode || fail "The NameNode has exited. See its log."
  listens "${1%:*}" "${1##*:}" || return 1
  local code=0
  run_as_superuser timeout --foreground 120 "$HDFS" dfsadmin -fs "hdfs://$1" -safemode wait >>"$LOG" 2>&1 || code=$?
  if ((code == 124)); then say "Still waiting. $2"; fi
  return "$code"
}

# Leaves the NameNode in safe mode, so that nothing changes after the checkpoint.
checkpoint() { # ADDRESS
  say "Writing a checkpoint"
  check_serving "$1"
  end_checks
  IN_SAFE_MODE=$1
  logged dfsadmin "$1" -safemode enter
  logged dfsadmin "$1" -saveNamespace
}

leave_safe_mode() {
  if [[ -v IN_SAFE_MODE ]] && runs namenode; then logged dfsadmin "$IN_SAFE_MODE" -safemode leave; fi
}
