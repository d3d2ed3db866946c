# shellcheck shell=bash disable=SC2153
# Part of `step`: records how a daemon was started, verifies that this would work again, and does it.

words_of() { tr '\0' '\n' <"/proc/$(main_pid_of "$1")/$2"; } # DAEMON cmdline|environ
flag_of() { words_of "$1" cmdline | sed -n "s/^-D$2=//p" | tail -n 1; }

# Prints the record of a running daemon, which the functions below read into their variables.
describe() {
  local unit owner locked home inherited=() enabled=
  unit=$(running_unit "$1") owner=$(owner_of "$1") locked=$(locked_by "$1") home=$(flag_of "$1" hadoop.home.dir)
  if [[ -z $unit ]]; then
    mapfile -d '' inherited < <(inherited_by "$1" "$owner")
  elif systemctl -q is-enabled "$unit" 2>>"$LOG"; then
    enabled=yes
  fi
  declare -p unit owner locked home inherited enabled
}

remember() { describe "$1" | replace "$STATE/$1" 600 root; }

# Prints the variables of a daemon, which the shell that started it may have set. The flags that
# hadoop-env.sh will add again are left out, because an agent that is loaded twice can end the JVM.
inherited_by() { # DAEMON OWNER
  local variable name scripted own=({HDFS,HADOOP}"_${1^^}_OPTS") plain=()
  local -A flags=()
  while IFS= read -rd '' variable; do
    name=${variable%%=*}
    case $name in
      *[^A-Za-z0-9_]* | _ | SHELLOPTS | CLASSPATH | HADOOP_CONF_DIR | *_ENV_PROCESSED | SSH_* | XDG_*) ;;
      HADOOP_OPTS | *"_${1^^}_OPTS") flags[$name]=${variable#*=} ;;
      *) plain+=("$variable") && printf '%s\0' "$variable" ;;
    esac
  done <"/proc/$(main_pid_of "$1")/environ"
  # The script may use the daemon's other variables. The space keeps it from applying a default.
  for name in "${!flags[@]}"; do plain+=("$name= "); done
  # shellcheck disable=SC2016
  scripted=$(run_with "$(printf 'export %q\n' "HADOOP_HOME=$(flag_of "$1" hadoop.home.dir)" "${plain[@]}")" "$2" bash -c \
    'for file in hadoop hdfs; do [[ ! -e $HADOOP_CONF_DIR/$file-env.sh ]] || . "$HADOOP_CONF_DIR/$file-env.sh" >&2; done
    echo "${HADOOP_OPTS-} ${!1-} ${!2-}"' bash "${own[@]}" 2>>"$LOG")
  for name in "${!flags[@]}"; do
    local again=$scripted
    if [[ $name == HADOOP_OPTS ]]; then again+=" ${flags[${own[0]}]-} ${flags[${own[1]}]-}"; fi
    printf '%s=%s\0' "$name" "$(flags_without "${flags[$name]}" "$again")"
  done
}

# An option such as --add-opens may have its value in the next word.
flag_lines() { tr -s '[:space:]' ' ' <<<" $1" | sed -E 's/( --[a-z-]+) ([^-])/\1=\2/g; s/^ //' | tr ' ' '\n'; }

# An agent counts as the same one whatever its options are, because they may contain the date.
flags_without() { # FLAGS UNWANTED
  local flag unwanted
  unwanted=" $(flag_lines "$2" | tr '\n' ' ')"
  while read -r flag; do
    if [[ $flag == -@(javaagent|agentlib|agentpath):* && $unwanted == *" ${flag%%=*}"[\ =]* ]]; then continue; fi
    [[ $unwanted == *" $flag "* ]] || printf '%s ' "$flag"
  done < <(flag_lines "$1")
}

# Sets `hdfs`, and `launcher` to the command that starts a daemon. Hadoop 2 lacks "hdfs --daemon".
find_launcher() {
  hdfs=$(type -P "$HDFS") || hdfs=$home/bin/hdfs
  launcher=("$hdfs" --daemon)
  local root
  for root in "$home" "${hdfs%/bin/hdfs}"; do
    if [[ -x $root/sbin/hadoop-daemon.sh && ! -e $root/libexec/hadoop-functions.sh ]]; then launcher=("$root/sbin/hadoop-daemon.sh"); fi
  done
}

as_before() { run_with "$(printf 'export %q\n' HADOOP_CONF_DIR "${inherited[@]}")" "$owner" "$@"; }

start_new() {
  local hdfs launcher home='' owner=$ACCOUNT inherited=()
  find_launcher
  logged as_before setsid -w "${launcher[@]}" start "$1"
}

start_as_before() {
  [[ -e $STATE/$1 ]] || return 0
  local unit owner locked home='' inherited enabled hdfs launcher
  # shellcheck disable=SC1090
  . "$STATE/$1"
  if [[ -n $enabled ]]; then logged systemctl enable "$unit"; fi
  if ! runs "$1"; then
    say "Starting the $1"
    if [[ -n $unit ]]; then
      if systemctl -q is-failed "$unit"; then logged systemctl reset-failed "$unit"; fi
      logged systemctl restart "$unit"
    else
      find_launcher
      logged as_before setsid -w "${launcher[@]}" start "$1"
    fi
  fi
  await 30 "The $1 does not start. See its log." runs "$1"
  # A DataNode opens its directories when it has reached a NameNode.
  [[ $1 != datanode || -z $locked ]] ||
    await 300 "The DataNode has not opened $(xargs <<<"$locked") again. See its log." has_opened "$locked"
}

has_opened() { # DIRECTORIES
  runs datanode || fail "The DataNode has exited. See its log."
  holds datanode "$1"
}

# Refuses unless a daemon that runs now could be started again, with the new files.
check_restart() {
  runs "$1" || return 0
  local conf
  conf=$(words_of "$1" environ | sed -n 's/^HADOOP_CONF_DIR=//p')
  [[ $conf != /* || $conf -ef $CONF ]] || refuse "The $1 reads $conf, not $CONF. Correct CONF in $HERE/plan.sh."
  describe "$1" | replace "$SCRATCH/$1" 600 root
  check_start "$1" "$SCRATCH/$1"
  check_unedited_scripts "$1" "$SCRATCH/$1"
}

# A new flag is untried, and a removed one looks like one from a shell, and would return at the
# restart. Either can keep the JVM from starting, as a second collector does.
check_unedited_scripts() { # DAEMON RECORD
  local unit owner locked home inherited enabled path started
  # shellcheck disable=SC1090
  . "$2"
  # Both times are rounded to seconds.
  started=$(($(date +%s) - $(seconds_of "$1") + 1))
  while read -r path; do
    if [[ ! -f $path ]] || (($(stat -Lc %Y "$path") <= started)) || grep -qsxF "$(readlink -m "$path")" "$STATE/replaced"; then continue; fi
    refuse "$path has changed since the $1 started, so nothing shows that it would start again. Restart the $1 yourself. After a restart of the NameNode, run baton init again."
  done < <(sourced_scripts | sort -u)
}

# Lists hadoop-env.sh, hdfs-env.sh, and the scripts that they read.
sourced_scripts() {
  # shellcheck disable=SC2016
  as_before bash -Tc 'HADOOP_HOME=$0; exec 4>&1 >&2; trap "echo \"\$BASH_SOURCE\" >&4" DEBUG
    for file in "$HADOOP_CONF_DIR"/{hadoop,hdfs}-env.sh; do [[ ! -e $file ]] || . "$file"; done' "$home" 2>>"$LOG"
}

# Refuses unless `start_as_before` would work.
check_start() { # DAEMON [RECORD]
  local record=${2:-$STATE/$1} unit owner locked home='' inherited enabled hdfs launcher answer
  [[ -e $record ]] || return 0
  # shellcheck disable=SC1090
  . "$record"
  if [[ -n $unit ]]; then
    check_unit "$1" "$unit"
    return
  fi
  find_launcher
  local remedy="Correct the installation, or HDFS in $HERE/plan.sh"
  (($# == 2)) || remedy+=", or the variables in $record"
  if ! answer=$(as_before env HADOOP_OPTS= HADOOP_ROOT_LOGGER=INFO,console "$hdfs" version 2>&1); then
    refuse "\"$hdfs version\" fails as $owner, so the $1 could not be started again. $remedy. It says: $(tail -n 3 <<<"$answer")"
  elif [[ $answer == *'Hadoop 2.'* && ${#launcher[@]} == 2 ]]; then
    refuse "Hadoop 2 needs sbin/hadoop-daemon.sh to start the $1 again, but that was not found. $remedy."
  fi
  # shellcheck disable=SC2016
  answer=$(as_before bash -c 'HADOOP_HOME=$0; . "$HADOOP_CONF_DIR/hadoop-env.sh" >&2
    for path in "${HADOOP_LOG_DIR:-${0:+$0/logs}}" "$HADOOP_PID_DIR"; do
      [[ $path == /* ]] || continue
      until [[ -e $path ]]; do path=$(dirname "$path"); done
      [[ -w $path ]] || echo "$path"
    done' "$home" 2>>"$LOG" | xargs)
  [[ -z $answer ]] || refuse "The $1 could not be started again, because its log or pid file needs $answer. Let $owner write there."
}

check_unit() { # DAEMON UNIT
  local program
  program=$(property "$2" ExecStart | sed -n '1s/^{ path=\([^;]*\) ;.*/\1/p')
  if [[ $(property "$2" CanStart) != yes || $(property "$2" Transient) == yes || ! -f $(property "$2" FragmentPath) ]]; then
    refuse "systemd could not start the $1, because $2 is masked, temporary or removed. Install that unit properly."
  elif [[ ! -x $(type -P "$program") ]]; then
    refuse "systemd could not start the $1, because $2 runs $program, which is not executable. Correct that unit."
  fi
}
