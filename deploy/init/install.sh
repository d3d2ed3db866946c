# shellcheck shell=bash disable=SC2153
# Part of `step`: installs the files and Baton's daemons on this host, and removes them again.

UNITS=/etc/systemd/system
SERVER_DATA=/var/lib/baton-server

# Adds the new keys to this host's own site files, which may differ from those of the first host.
# The result is in $STATE/merged.
merge_site_files() {
  if [[ -e $STATE/replaced ]]; then return; fi
  [[ -d $CONF ]] || ! runs datanode || fail "$CONF does not exist. Correct CONF in $HERE/plan.sh."
  mkdir -p "$CONF"
  rm -rf "$STATE/merged"
  HADOOP_HOME=${HDFS%/bin/hdfs} command baton init --conf "$CONF" --user "$ACCOUNT" --like "$HERE" --out "$STATE/merged"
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
  if [[ $ROLE != other ]]; then once owns-daemons require_no_daemons; fi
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
    if [[ -e $HERE/id_ecdsa ]]; then install_fencing_keys; fi
  fi
  if [[ -e $HERE/zoo.cfg ]]; then install_server_files; fi
  create_directories journal
  drop_in baton-journalnode.service '[Unit]' "RequiresMountsFor=\"$(directories journal)\"" \
    '[Service]' "User=$ACCOUNT" "Group=$(id -gn "$ACCOUNT")" "Environment=HADOOP_CONF_DIR=$CONF"
  systemctl daemon-reload
  say "Checking the configuration"
  local report
  report=$(run_as "$ACCOUNT" baton check --offline 2>&1) || (($? == 1)) || fail "baton check says:"$'\n'"$report"
  if [[ -e $HERE/zoo.cfg ]]; then start_unit baton-server 2181; fi
  start_unit baton-journalnode "$JOURNAL_PORT"
}

require_no_daemons() {
  if listens "$FOLDER" "$JOURNAL_PORT" || [[ -e $(directories journal)/$NAMESERVICE ]]; then
    fail "This host already has a JournalNode, or its data in $(directories journal)/$NAMESERVICE. Choose another host."
  fi
  if [[ -e $HERE/zoo.cfg ]] && { listens "$FOLDER" 2181 || [[ -e $SERVER_DATA/version-2 ]]; }; then
    fail "This host already has a ZooKeeper server, or its data in $SERVER_DATA. To use it, run baton init with --zookeeper."
  fi
}

start_unit() { # UNIT PORT
  say "Starting $1"
  logged systemctl enable --now "$1"
  await 30 "$1 does not open port $2. See journalctl -u $1 -p warning." listens "$FOLDER" "$2"
}

site_files() { find "$STATE/merged/conf" -type f -printf '%P\n'; }

install_site_files() {
  say "Installing the site files in $CONF"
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

# Restoring the old files must not silently drop a later change, such as a new disk.
require_unedited_site_files() {
  [[ -e $STATE/replaced ]] || return 0
  local name path
  while read -r name; do
    path=$(readlink -m "$CONF/$name")
    [[ ! -e $STATE/before$path || $STATE/before$path -nt $path ]] ||
      cmp -s "$path" "$STATE/merged/conf/$name" || cmp -s "$path" "$STATE/before$path" ||
      fail "$path was edited after the conversion. Repeat the edits that you want to keep in $STATE/before$path, which will replace it, or else touch that file."
  done < <(site_files)
}

install_server_files() {
  local name
  for name in zoo.cfg jaas.conf java.env; do
    if [[ -e $HERE/$name ]]; then put "/etc/baton/$name" 644 root <"$HERE/$name"; fi
  done
  put "$SERVER_DATA/myid" 644 baton: <"$HERE/myid"
}

drop_in() { # UNIT LINE...
  printf '%s\n' '# Written by the steps of baton init.' "${@:2}" | put "$UNITS/$1.d/10-baton-init.conf" 644 root
}

install_namenode_units() {
  local unit='' user group variables=("${NAMENODE_VARIABLES[@]}")
  if runs namenode; then unit=$(running_unit namenode); fi
  unit=${unit:-$(installed_unit namenode)}
  if [[ -z $unit ]]; then
    unit=hadoop-hdfs-namenode.service
    sed "s,^User=.*,User=$ACCOUNT,; s,=/etc/hadoop/conf,=$CONF,; s,=/opt/hadoop/bin/hdfs,=$HDFS," "$HERE/$unit" |
      put "$UNITS/$unit" 644 root
    if [[ -d $JAVA ]]; then variables+=("JAVA_HOME=$JAVA"); fi
    if ((${#variables[@]} > 0)); then drop_in "$unit" '[Service]' "$(printf 'Environment="%s"\n' "${variables[@]}")"; fi
    systemctl daemon-reload
  elif [[ $(property "$unit" Restart) != @(always|on-failure) && $(property "$unit" Type) != oneshot ]]; then
    drop_in "$unit" '[Service]' Restart=on-failure RestartSec=5s
  fi
  user=$(property "$unit" User) group=$(property "$unit" Group)
  [[ ${user:-$ACCOUNT} == "$ACCOUNT" ]] || fail "$unit runs as $user, but both NameNodes must run as $ACCOUNT."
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
    logged systemctl disable --now baton-journalnode
    if [[ -e $HERE/zoo.cfg ]]; then logged systemctl disable --now baton-server; fi
  fi
  local keys
  keys=$(home_directory)/.ssh/authorized_keys
  if grep -qs ' baton-init$' "$keys"; then run_as "$ACCOUNT" sed -i --follow-symlinks '/ baton-init$/d' "$keys"; fi
  restore_files
}

# A later conversion must not find the edits and the election of this one.
set_daemon_data_aside() {
  set_aside "$(directories journal)/$NAMESERVICE"
  if [[ -e $HERE/zoo.cfg ]]; then set_aside "$SERVER_DATA/version-2"; fi
  if is_done controller; then set_aside /var/lib/baton-zkfc; fi
}
