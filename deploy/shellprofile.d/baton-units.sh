# shellcheck shell=bash disable=SC2329,SC2317
#
# Makes "hdfs --daemon start|stop|status", and with it start-dfs.sh and stop-dfs.sh, act on the
# systemd units of adopted daemons. baton adopt installs this file, and --undo removes it.
# It does nothing on a host where the daemon is not adopted, or while its unit is disabled.
# To bypass the unit once, set BATON_UNITS=off.

if ! declare -F baton_hadoop_daemon_handler >/dev/null; then
  eval "baton_$(declare -f hadoop_daemon_handler)"
fi

# hadoop_daemon_handler MODE DAEMON CLASS PIDFILE OUTFILE [ARGUMENT]...
function hadoop_daemon_handler {
  local mode=$1 daemonname=$2 pidfile=$4 unit state pid other
  if [[ ${mode} == default ]] || ! unit=$(baton_unit_of "${daemonname}"); then
    baton_hadoop_daemon_handler "$@"
    return
  fi
  state=$(systemctl is-active "${unit}")
  pid=$(systemctl show --value --property=MainPID "${unit}")

  # A daemon that somebody has started outside its unit is left to Hadoop.
  if [[ ${pid} == 0 ]] && hadoop_status_daemon "${pidfile}"; then
    if [[ ${mode} == stop && ${state} == activating ]]; then baton_systemctl stop "${unit}"; fi
    baton_hadoop_daemon_handler "$@"
    return
  fi

  case ${mode}:${state} in
    status:active)
      echo "${daemonname} is running as process ${pid}, in ${unit}."
      ;;
    status:*)
      echo "${daemonname} is stopped: ${unit} is ${state}."
      exit 3
      ;;
    stop:*)
      baton_systemctl stop "${unit}"
      ;;
    start:active)
      hadoop_error "${daemonname} is running as process ${pid}, in ${unit}.  Stop it first."
      exit 1
      ;;
    start:*)
      if [[ ${daemonname} == namenode ]] && other=$(baton_other_release "${unit}"); then
        if [[ ${state} == activating ]]; then baton_systemctl stop "${unit}"; fi
        hadoop_error "WARNING: ${unit} runs the Hadoop in ${other}, also at a boot. So the" \
          "NameNode starts outside that unit, and nothing restarts it. When no upgrade is in" \
          "progress, run as root: baton adopt namenode"
        baton_hadoop_daemon_handler "$@"
      elif (($# == 5)); then
        baton_systemctl start "${unit}"
      elif [[ ${daemonname} == namenode && ${state} != activating ]]; then
        # An upgrade needs options such as -rollingUpgrade, which the unit must not repeat.
        hadoop_error "WARNING: With options, the NameNode starts outside ${unit}, so nothing" \
          "restarts it. When it no longer needs them, run as root: baton adopt namenode"
        baton_hadoop_daemon_handler "$@"
      else
        hadoop_error "ERROR: ${unit} takes no options. As root, run: systemctl edit ${unit}"
        exit 1
      fi
      ;;
  esac
}

# Prints the unit of an adopted daemon. Fails if Hadoop should handle the daemon itself.
function baton_unit_of {
  local file=/var/lib/baton-adopt/$1.unit unit own pid=$$
  [[ ${BATON_UNITS-} != off && -r ${file} ]] || return 1
  unit=$(<"${file}")
  systemctl -q is-enabled "${unit}" 2>/dev/null || return 1
  # The unit itself may run "hdfs --daemon". At a shutdown, only the control group shows that,
  # because systemctl can no longer reach D-Bus. With su, only the ancestors show it.
  [[ $(<"/proc/${pid}/cgroup")$'\n' != *"/${unit}"$'\n'* ]] || return 1
  own=" $(systemctl show --value --property=MainPID,ControlPID "${unit}" | tr '\n' ' ')"
  while ((pid > 1)); do
    [[ ${own} != *" ${pid} "* ]] || return 1
    pid=$(sed -n 's/^PPid:\t//p' "/proc/${pid}/status" 2>/dev/null)
  done
  echo "${unit}"
}

# Prints the directory of the Hadoop that a unit runs. Fails if this script belongs to that Hadoop.
function baton_other_release {
  local pattern='(path=|=/usr/bin/env )(/([^;$ ]| [^/;])*)/bin/hdfs (;|namenode )'
  local file=/var/lib/baton-adopt/namenode.home home=
  if [[ $(systemctl show --value --property=ExecStart "$1") =~ ${pattern} ]]; then
    home=${BASH_REMATCH[2]}
  fi
  # An init script, or a script such as /usr/bin/hdfs, only calls Hadoop's.
  if [[ -z ${home} || (-e ${home}/bin/hdfs && ! -e ${home}/libexec/hadoop-functions.sh) ]]; then
    [[ -r ${file} ]] || return 1
    home=$(<"${file}")
    [[ ! ${home} -ef ${HADOOP_HOME} ]] || return 1
  fi
  [[ ! ${home} -ef ${HADOOP_HDFS_HOME} ]] && echo "${home}"
}

function baton_systemctl {
  local program=/usr/bin/systemctl
  [[ -x ${program} ]] || program=/bin/systemctl
  if ((EUID == 0)); then
    "${program}" "$@" || exit
  elif sudo -n -l "${program}" "$@" >/dev/null 2>&1; then
    sudo -n "${program}" "$@" || exit
  else
    hadoop_error "ERROR: $(id -un) may not $1 $2 on ${HOSTNAME}. As root, run: systemctl $1 $2"
    exit 1
  fi
}
