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

namenode() { run_as "$ACCOUNT" env "${NAMENODE_VARIABLES[@]}" "$HDFS" namenode "$@"; }
dfsadmin() { run_as_superuser "$HDFS" dfsadmin -fs "hdfs://$1" "${@:2}"; }
baton() { run_as_superuser baton "$@"; }

connect() { LC_ALL=C timeout 5 bash -c ": </dev/tcp/$1/$2" 2>&1; }
listens() { connect "$1" "$2" >/dev/null; }
refuses() { [[ $(connect "$1" "$2") == *'Connection refused'* ]]; }

pids_of() { pgrep --ns $$ --nslist pid -f -- "^[^ ]*(java|jsvc)[^ ]* (.* )?-Dproc_$1( |\$)" "${@:2}"; }
runs() { pids_of "$1" >/dev/null; }
has_ended() { ! runs "$1"; }
main_pid_of() { pids_of "$1" | head -n 1; }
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
  [[ -n $unit ]] || return 0
  if [[ ${unit,,} == *$1* || $(property "$unit" MainPID) == "$pid" ]]; then echo "$unit"; fi
}

installed_unit() {
  systemctl list-unit-files --no-legend --type=service | cut -d ' ' -f 1 |
    grep -i "$1[^@]*\$" | grep -iv secondary | head -n 1
}

property() { systemctl show --value --property="$2" "$1"; }

# Records how a running daemon was started, for `start_as_before`.
remember() {
  local unit owner locked inherited enabled=
  unit=$(running_unit "$1") owner=$(owner_of "$1") locked=$(locked_by "$1")
  if [[ -n $unit ]] && systemctl -q is-enabled "$unit"; then enabled=yes; fi
  # The shell that started the daemon may have set these, instead of hadoop-env.sh.
  mapfile -t inherited < <(
    cd "/proc/$(main_pid_of "$1")" || exit
    tr '\0' '\n' <cmdline | sed -n 's/^-Xmx/HADOOP_HEAPSIZE_MAX=/p'
    tr '\0' '\n' <environ | grep -E '^(JAVA_HOME|HADOOP_(CLASSPATH|LOG_DIR|PID_DIR))='
  )
  [[ -n $unit ]] || run_as "$owner" env "${inherited[@]}" "$HDFS" version >>"$LOG" 2>&1 ||
    fail "\"$HDFS version\" fails as $owner, so the $1 could not be started again. Correct HDFS in $HERE/plan.sh."
  declare -p unit owner locked inherited enabled >"$STATE/$1"
}

stop_daemon() {
  runs "$1" || return 0
  say "Stopping the $1"
  local unit
  unit=$(running_unit "$1")
  if [[ -n $unit ]]; then logged systemctl stop "$unit"; else pids_of "$1" | xargs -r kill; fi
  await 120 "The $1 does not stop." has_ended "$1"
}

start_as_before() {
  [[ -e $STATE/$1 ]] || return 0
  local unit owner locked inherited enabled
  # shellcheck disable=SC1090
  . "$STATE/$1"
  if [[ -n $enabled ]]; then logged systemctl enable "$unit"; fi
  if ! runs "$1"; then
    say "Starting the $1"
    if [[ -n $unit ]]; then
      logged systemctl start "$unit"
    else
      logged run_as "$owner" env "${inherited[@]}" setsid -w "$HDFS" --daemon start "$1"
    fi
  fi
  await 30 "The $1 does not start. See its log." runs "$1"
  # A DataNode opens its directories when it has reached a NameNode.
  [[ $1 != datanode || -z $locked ]] ||
    await 300 "The DataNode has not opened $(xargs <<<"$locked") again. See its log." holds "$1" "$locked"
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
  if [[ -n $unit ]]; then logged systemctl disable "$unit"; fi
  stop_daemon secondarynamenode
}

start_namenode() {
  local unit
  unit=$(<"$STATE/namenode-unit")
  say "Starting $ROLE with $unit"
  logged systemctl enable --now "$unit"
  await 3600 "$ROLE does not open its port. See journalctl -u $unit." \
    has_started "$unit" "$(property "$unit" NRestarts)"
}

has_started() { # UNIT RESTARTS
  if ! systemctl -q is-active "$1" || [[ $(property "$1" NRestarts) != "$2" ]]; then
    fail "$ROLE has exited. See journalctl -u $1, and its log."
  fi
  listens "$FOLDER" "$RPC_PORT"
}

disable_namenode() {
  stop_daemon namenode
  if [[ -e $STATE/replaced && -e $STATE/namenode-unit ]]; then
    logged systemctl disable --now "$(<"$STATE/namenode-unit")"
  fi
}

create_znode() {
  say "Creating the znode for the election"
  REMEDY="If the znode exists and no other cluster uses it, remove it with baton zkcli deleteall." \
    logged baton zkfc -formatZK -nonInteractive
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

can_fail_over() { baton status >>"$LOG" 2>&1; }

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
  local answer
  answer=$(dfsadmin "$1" -safemode get 2>&1) || fail "The NameNode at $1 does not answer: $answer"
  [[ $answer == *'Safe mode is OFF'* ]] ||
    fail "The NameNode is in safe mode, which a restart would end. Wait until it has ended, or end it yourself."
  IN_SAFE_MODE=$1
  logged dfsadmin "$1" -safemode enter
  logged dfsadmin "$1" -saveNamespace
}

leave_safe_mode() {
  if [[ -v IN_SAFE_MODE ]] && runs namenode; then logged dfsadmin "$IN_SAFE_MODE" -safemode leave; fi
}
