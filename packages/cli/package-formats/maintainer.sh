# shellcheck shell=sh
# Shell functions for the scripts that dpkg and rpm run. They are copied into each script, because
# some scripts run while the package's files are not installed.
program=/usr/lib/baton-ha

say() { echo "baton-ha: $*"; }

# Refuses to install a release that cannot read the data that the installed release has written.
refuse_downgrade() { # $1 is the version that is about to be unpacked
  installed=$program/data-readable-since
  [ -e "$installed" ] || return 0
  since=$(cat "$installed")
  if [ "$(printf '%s\n' "$since" "$1" | sort -V | head -n 1)" != "$since" ]; then
    say "the installed release writes data that $1 cannot read. Nothing was changed; $since or newer can be installed" >&2
    exit 1
  fi
}

# Prints the command that brings the Java daemons back, if Baton's have replaced them on this host.
way_back() {
  for record in /var/lib/baton-adopt/*.json; do
    [ ! -e "$record" ] || { echo 'baton adopt all --undo' && return; }
  done
  for unit in baton-server baton-journalnode baton-zkfc; do
    [ -e "/etc/systemd/system/$unit.service.d/from-java.conf" ] || continue
    [ ! -L "/etc/systemd/system/multi-user.target.wants/$unit.service" ] ||
      { echo 'the Ansible playbook to-java.yml' && return; }
  done
}

# After a removal, such a host would start neither Baton's daemons nor the Java ones.
refuse_removal() {
  undo=$(way_back)
  [ -n "$undo" ] || return 0
  if [ "${BATON_FORCE_REMOVAL-}" = 1 ]; then
    say "this host loses Baton's daemons, and the Java daemons are not started. To get them back, install the package again and run $undo" >&2
    return 0
  fi
  say "Baton has adopted daemons of this host, and a removal would leave the host without them. Nothing was changed." >&2
  say "to go back to the Java daemons, first run $undo" >&2
  say "to remove the package anyway, repeat the command as root with BATON_FORCE_REMOVAL=1 in front of it" >&2
  exit 1
}

has_systemd() { [ -d /run/systemd/system ]; }

# Lists the running or starting services that use this package's program or unit files. Services
# that belong to an installation by npm are left out.
services() {
  systemctl list-units --plain --no-legend --state=active,activating 'baton-*.service' |
    while read -r unit _; do
      pid=$(systemctl show --property=MainPID "$unit")
      runs=$(readlink "/proc/${pid#MainPID=}/exe" || true)
      from=$(systemctl show --property=FragmentPath "$unit")
      case "$runs:$from" in
        $program/* | *:FragmentPath=/usr/lib/systemd/system/* | *:FragmentPath=/lib/systemd/system/*) echo "$unit" ;;
      esac
    done
}

# Restarts a service without causing a failover. A controller that is restarted keeps its NameNode
# active, whereas one that is stopped hands the active role over. The two cases use different
# signals. systemd before version 244 has no RestartKillSignal, so its restart would look like a
# stop. On those versions this function sends SIGTERM directly, and Restart=always starts the
# controller again.
restart() {
  case "$(systemctl show --property=Restart --property=RestartKillSignal "$1")" in
    Restart=always) systemctl kill --kill-who=main --signal=SIGTERM "$1" ;;
    *) systemctl restart "$1" ;;
  esac
}

restart_services() {
  has_systemd || return 0
  systemctl daemon-reload
  for unit in $(services); do
    say "restarting $unit"
    restart "$unit" || say "$unit has not started yet: see journalctl -u $unit" >&2
  done
}

# Such a unit stays enabled after a forced removal. The way back would take a disabled unit for that
# of a retired daemon, and would not start the Java daemon.
replaces_java() { # $1 is one of Baton's units
  part=${1#baton-}
  [ -e "/var/lib/baton-adopt/${part%.service}.json" ] ||
    [ -e "/etc/systemd/system/$1.d/from-java.conf" ]
}

stop_services() {
  has_systemd || return 0
  # In reverse order of their names, the controller comes first. It needs the other services to
  # hand the active role over.
  for unit in $(services | sort -r); do
    say "stopping $unit"
    systemctl stop "$unit" || say "$unit did not stop: see journalctl -u $unit" >&2
  done
  for unit in "$program"/deploy/systemd/*.service; do
    unit=${unit##*/}
    ! replaces_java "$unit" || continue
    [ -e "/etc/systemd/system/$unit" ] || systemctl disable "$unit" ||
      say "$unit could not be disabled" >&2
  done
}

# Deletes the files of a directory that have Baton's names, and then the directory if it is empty.
# It follows no link, because the target may belong to ZooKeeper or to the operator.
delete_own() { # $1 is the directory, and $2 a regular expression for the names
  [ -d "$1" ] || return 0
  if [ -L "$1" ] || [ -L "${1%/*}" ]; then
    say "$1 stays, because it is reached through a link"
    return 0
  fi
  say "deleting Baton's files in $1"
  find "$1" -maxdepth 1 -regextype posix-extended ! -type d -regex ".*/($2)" -delete ||
    say "some files in $1 could not be deleted" >&2
  rmdir "$1" 2>/dev/null || say "$1 stays, because it has other files or is a mount point"
}

purge() {
  other=$(command -v baton || true)
  if [ -n "$other" ]; then
    say "$other is still installed, so its configuration and data stay"
    return 0
  fi
  delete_own /etc/baton/fencing '(always-fail|cloud-(check|stop-instance)|ipmi-(check|power-off))\.sh'
  delete_own /etc/baton 'zoo\.cfg(\.dynamic\.[0-9a-f]+)?'
  delete_own /etc/systemd/system/baton-zkfc.service.d '00-namenode-group\.conf'
  rm -f /etc/needrestart/conf.d/baton-ha.conf
  if [ -d /etc/needrestart/conf.d ] && [ ! -e /etc/needrestart/needrestart.conf ]; then
    find /etc/needrestart -type d -empty -delete
  fi
  data='(log|snapshot|whole)\.[0-9a-f]+(\.gz|\.snappy)?'
  state='(accepted|current)Epoch(\.next)?|(last|changed)Servers|foundedAt|logsApart|rewrite\.intent'
  delete_own /var/lib/baton-server/version-2 "(aside\.)?($data|$state)(\.tmp)?"
  for copy in /var/lib/baton-server/dropped.*; do delete_own "$copy" "$data"; done
  delete_own /var/lib/baton-server 'myid|initialize|baton(-log)?\.lock'
  delete_own /var/lib/baton-zkfc '.+\.(session(\.lock)?|lease|pauses|alive|events(\.old)?)(\.tmp)?'
  delete_own /var/log/baton '.+\.log([.-][0-9]+(\.gz)?)?'
  say "the directories of JournalNodes and the accounts baton and hdfs stay"
}
