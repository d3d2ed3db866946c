# shellcheck shell=bash disable=SC2153
# Part of `step`: installs the files and Baton's daemons on this host, and removes them again.

UNITS=/etc/systemd/system
SERVER_DATA=/var/lib/baton-server
NEW_UNIT=hadoop-hdfs-namenode.service
NAMENODE_ENV=/etc/baton/namenode.env

# plan.sh decides, because a folder that was copied twice may have files of the earlier plan.
has_journal() { [[ " $JOURNAL_HOSTS " == *" $1 "* ]]; }
has_server() { [[ " $SERVER_HOSTS " == *" $1 "* ]]; }

# Adds the new settings to this host's own files, which may differ from those of the first host.
# The result is in $STATE/merged.
merge_site_files() {
  if [[ -e $STATE/replaced ]]; then return; fi
  local own=$CONF
  [[ -d $CONF ]] || own=$(mktemp -d -p "$SCRATCH")
  rm -rf "$STATE/merged"
  HADOOP_HOME=${HDFS%/bin/hdfs} command baton init --conf "$own" --user "$ACCOUNT" --like "$HERE" --out "$STATE/merged"
}

directories() { xargs -r -d '\n' readlink -m <"$STATE/merged/$1-directories" | sort -u; }

create_directories() { # name, data or journal
  local directory
  while read -r directory; do
    [[ ! -e $directory ]] || continue
    # If it can, the account creates the parents too, because it may need them for other files.
    run_as "$ACCOUNT" mkdir -p -m 700 "$directory" 2>>"$LOG" ||
      install -d -m 700 -o "$ACCOUNT" -g "$(id -g "$ACCOUNT")" "$directory"
  done < <(directories "$1")
}

install_all() {
  if [[ $ROLE != other ]]; then mark owns-daemons; fi
  echo "$PLAN" >"$STATE/plan"
  # The way back must not depend on a folder that somebody may delete.
  if [[ $HERE != "$STATE/folder" ]]; then
    rm -rf "$STATE/folder"
    cp -r "$HERE" "$STATE/folder"
  fi
  install_site_files
  [[ $ROLE != other ]] || return 0
  if [[ $ROLE == nn? ]]; then
    create_directories name
    install_namenode_units
    # The controller proves a deadlock through this socket, which a cleaner of /tmp would remove.
    put /etc/tmpfiles.d/baton-init.conf 644 root <<<'x /tmp/.java_pid*'
    if $NEEDS_SSH_KEYS; then install_fencing_keys; fi
  fi
  if has_server "$FOLDER"; then install_server_files; fi
  if has_journal "$FOLDER"; then
    create_directories journal
    drop_in baton-journalnode.service '[Unit]' "RequiresMountsFor=\"$(directories journal)\"" \
      '[Service]' "User=$ACCOUNT" "Group=$(id -gn "$ACCOUNT")" "Environment=HADOOP_CONF_DIR=$CONF"
  fi
  systemctl daemon-reload
  say "Checking the configuration"
  local report
  report=$(run_as "$ACCOUNT" baton check --offline 2>&1) || (($? == 1)) || fail "baton check says:"$'\n'"$report"
  if has_server "$FOLDER"; then start_unit baton-server 2181; fi
  if has_journal "$FOLDER"; then start_unit baton-journalnode "$JOURNAL_PORT"; fi
}

start_unit() { # UNIT PORT
  say "Starting $1"
  logged systemctl enable --now "$1"
  await 30 "$1 does not open port $2. See journalctl -u $1 -p warning." listens "$FOLDER" "$2"
}

site_files() { find "$STATE/merged/conf" -type f -printf '%P\n'; }

install_site_files() {
  say "Installing the site files in $CONF"
  mkdir -p "$CONF"
  local name mode owner
  while read -r name; do
    mode=$(stat -c %a "$STATE/merged/conf/$name") owner=$ACCOUNT:
    if [[ -e $CONF/$name && $(stat -Lc %a "$CONF/$name") == "$mode" ]]; then
      owner=$(stat -Lc %u:%g "$CONF/$name")
    elif ((8#$mode & 4)); then
      owner=$(stat -Lc %u:%g "$CONF")
    fi
    put "$CONF/$name" "$mode" "$owner" <"$STATE/merged/conf/$name"
  done < <(site_files)
}

install_server_files() {
  local name
  for name in zoo.cfg jaas.conf java.env; do
    if [[ $name == zoo.cfg ]] || $HAS_KERBEROS; then put "/etc/baton/$name" 644 root <"$HERE/$name"; fi
  done
  put "$SERVER_DATA/myid" 644 baton: <"$HERE/myid"
}

drop_in() { # UNIT LINE...
  printf '%s\n' '# Written by the steps of baton init.' "${@:2}" | put "$UNITS/$1.d/10-baton-init.conf" 644 root
}

# Prints the NameNode's unit, unless there is none or these steps have installed it.
site_unit() {
  local unit=''
  if grep -qsxF "$UNITS/$NEW_UNIT" "$STATE/replaced"; then return; fi
  if runs namenode; then unit=$(running_unit namenode); fi
  echo "${unit:-$(installed_unit namenode)}"
}

new_unit_variables() {
  local variable
  for variable in "${NAMENODE_VARIABLES[@]}"; do echo "Environment=\"$variable\""; done
  if [[ -d $JAVA ]]; then echo "Environment=\"JAVA_HOME=$JAVA\""; fi
}

install_namenode_units() {
  local unit group lines=()
  unit=$(site_unit)
  if [[ -z $unit ]]; then
    unit=$NEW_UNIT
    sed "s,^User=.*,User=$ACCOUNT,; s,=hadoop-hdfs-,=hadoop-$ACCOUNT-,; s,=/etc/hadoop/conf,=$CONF,; s,=/opt/hadoop/bin/hdfs,=$HDFS," "$HERE/$unit" |
      put "$UNITS/$unit" 644 root
    mapfile -t lines < <(new_unit_variables)
  elif [[ $(property "$unit" Restart) != @(always|on-failure) && $(property "$unit" Type) != oneshot ]] ||
    grep -qs ^Restart= "$UNITS/$unit.d/10-baton-init.conf"; then
    lines=(Restart=on-failure RestartSec=5s)
  fi
  if [[ -s $STATE/merged/namenode.env ]]; then put "$NAMENODE_ENV" 600 "$ACCOUNT" <"$STATE/merged/namenode.env"; fi
  drop_in "$unit" '[Service]' "${lines[@]}"
  systemctl daemon-reload
  group=$(property "$unit" Group)
  echo "$unit" >"$STATE/namenode-unit"
  # The controller can freeze the NameNode only with the same user and group.
  drop_in baton-zkfc.service '[Unit]' "After=$unit" '[Service]' "User=$ACCOUNT" \
    "Group=${group:-$(id -gn "$ACCOUNT")}" "Environment=HADOOP_CONF_DIR=$CONF"
}

home_directory() { getent passwd "$ACCOUNT" | cut -d : -f 6; }

install_fencing_keys() {
  say "Allowing the other NameNode's host to log in as $ACCOUNT, for sshfence"
  put /etc/baton/fencing/id_ecdsa 600 "$ACCOUNT" <"$HERE/id_ecdsa"
  [[ -e $(home_directory) ]] || install -d -o "$ACCOUNT" -g "$(id -g "$ACCOUNT")" "$(home_directory)"
  # shellcheck disable=SC2016
  logged run_as "$ACCOUNT" sh -ec 'umask 077; mkdir -p ~/.ssh; cd ~/.ssh
    grep -qsxF "$0" authorized_keys || printf "\n%s\n" "$0" >>authorized_keys' "$(<"$HERE/authorized_key")"
}

uninstall() {
  if is_done owns-daemons; then
    if has_journal "$FOLDER"; then logged systemctl disable --now baton-journalnode; fi
    if has_server "$FOLDER"; then logged systemctl disable --now baton-server; fi
  fi
  local keys
  keys=$(home_directory)/.ssh/authorized_keys
  if grep -qs ' baton-init$' "$keys"; then run_as "$ACCOUNT" sed -i --follow-symlinks '/ baton-init$/d' "$keys"; fi
  restore_files
}

# A later conversion must not find the edits and the election of this one.
set_daemon_data_aside() {
  if has_journal "$FOLDER"; then set_aside "$(directories journal)/$NAMESERVICE"; fi
  if has_server "$FOLDER"; then set_aside "$SERVER_DATA/version-2"; fi
  if is_done controller; then set_aside /var/lib/baton-zkfc; fi
}
