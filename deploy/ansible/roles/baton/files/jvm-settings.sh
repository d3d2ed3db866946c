# shellcheck shell=bash
# Carries the -D flags of a running Java part over to Baton's daemon, by the rules of baton adopt
# (packages/setup/src/adopt/identity.ts). Values may be secret, so the script prints only names.
#
#   jvm-settings.sh CLASS SELECTOR IGNORED run COMMAND...   runs COMMAND with the settings, as the daemon's account
#   jvm-settings.sh CLASS SELECTOR IGNORED write FILE       writes them for EnvironmentFile=
#
# CLASS is a pattern for the main class. SELECTOR is the path of zoo.cfg, or the account of a daemon
# of Hadoop. IGNORED has the names of the flags and variables to leave out, separated by commas.
# If no JVM is found, the lines before this script must set the array `declared` to its flags, or
# `carried` must name the file that an earlier run has written.
# The exit code is 3 if a protection or the journal's directory may be lost, or if that account cannot be used.
class=$1 selector=$2 ignored=$3 action=$4
shift 4

uncarried='^-D(proc_|yarn\.|com\.sun\.management|java\.library\.path|log4j|logback|[^=]*\.logger=|(hadoop|zookeeper)\.(log\.|home\.dir|id\.str|jmx\.))'
protections='^-D(java\.security\.(manager|properties|krb5\.(realm|kdc))|(jdk\.tls\.(server|client)|https)\.(protocols|cipherSuites)|javax\.net\.ssl\.keyStore)(=.|$)'

refuse() {
  echo "$*" >&2
  exit 3
}
is_server() { [[ $selector == /* ]]; }
data_of() { [ -f "$1" ] && sed -n 's/[[:space:]]*$//; s/^[[:space:]]*dataDir *= *//p' "$1" | tail -n 1; }
variable() { [ -z "$process" ] || sed -zn "s/^$1=//p" "$process/environ" | tr -d '\0'; }

# The daemon's account controls the settings, so no program of root may get them, not even runuser.
# They pass through a pipe, because every account can read a command line.
settings=()
run_as_daemon() {
  # runuser fails with 1, which would pass for a warning of baton check.
  runuser "${account[@]}" -- true </dev/null || refuse "No command can run as the account of this part."
  # shellcheck disable=SC2016
  for setting in "${settings[@]}"; do printf '%s\0' "$setting"; done |
    runuser "${account[@]}" -- bash -c 'while IFS= read -rd "" one; do export "$one"; done; exec "$@"' bash "$@"
  exit
}

if is_server; then
  IFS=: read -r uid user group < <(stat -Lc %u:%U:%G "$(data_of "$selector")/version-2")
  account=(-u "$user" -g "$group")
  for gid in $(id -G "$user"); do
    if entry=$(getent group "$gid"); then account+=(-G "${entry%%:*}"); fi
  done
else
  uid=$(id -u "$selector") account=(-u "$selector")
fi

# Any account can start a process with this class, so only the daemon's account and root count.
process=
while read -r file; do
  candidate=${file%/*}
  mapfile -d '' words <"$file" || continue
  [[ ${words[0]##*/} == java* && $(readlink "$candidate/ns/pid") == "$(readlink /proc/self/ns/pid)" ]] || continue
  grep -qE "^Uid:.(0|${uid:-0})[^0-9]" "$candidate/status" || continue
  if is_server; then
    [[ $(cd "$candidate/cwd" && data_of "${words[-1]}") == "$(data_of "$selector")" ]] || continue
  fi
  [ -z "$process" ] || refuse "Processes ${process##*/} and ${candidate##*/} both look like this part. Stop one of them."
  process=$candidate args=("${words[@]}")
done < <(grep -lszE "^org[.]apache[.].*$class\$" /proc/[0-9]*/cmdline)

# As the JVM does, xargs honors quotes.
words_of() { for name; do variable "$name" | xargs -r printf '%s\0'; done; }
# The inventory's flags replace those of an earlier run only if that run had no JVM either.
origin="# The flags of the JVM."
# shellcheck disable=SC2154 # The lines before this script set `declared`.
if [ -n "$process" ]; then
  mapfile -d '' flags < <(
    words_of JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS
    printf '%s\0' "${args[@]}" | sed -zE "/^org[.]apache[.].*$class\$/Q"
    words_of _JAVA_OPTIONS
  )
elif declare -p declared &>/dev/null && { [ ! -f "${carried-}" ] || grep -q '^# .*baton_jvm_flags' "$carried"; }; then
  origin="# The flags of baton_jvm_flags." flags=("${declared[@]}")
  for flag in "${flags[@]}"; do
    [[ $flag == -* && $flag != *[[:space:]]-D* ]] || refuse "Each entry of baton_jvm_flags must be one flag, such as -Dname=value."
  done
elif [ -f "${carried-}" ]; then
  [ "$action" = write ] || run_as_daemon "$@"
  exit 0
else
  refuse "No JVM of this part was found, so its flags are unknown, and they may require a login. List them in baton_jvm_flags, as deploy/ansible/README.md describes."
fi

# Baton does not fill a JVM's flags into the site files, so it would start in another directory.
site=$(variable HADOOP_CONF_DIR)/hdfs-site.xml edits=
if [[ $class == *JournalNode && -f $site ]]; then
  edits=$(grep -zoE 'dfs[.]journalnode[.]edits[.]dir[^<]*</name>[[:space:]]*<value>[^<]*' -- "$site" | tr -d '\0')
fi

kept=() lost=() krb5=$(variable KRB5_CONFIG)
for flag in "${flags[@]}"; do
  name=${flag%%=*} name=${name#-D}
  [[ $flag == -D* && ! $flag =~ $uncarried && ,$ignored, != *,"$name",* ]] || continue
  [[ $edits != *"\${$name}"* ]] ||
    refuse "dfs.journalnode.edits.dir refers to the JVM's flag $name. Write its value into hdfs-site.xml."
  [[ $flag =~ $protections && ! $flag =~ manager=(dis)?allow$ ]] && lost+=("$name")
  [ "$name" = java.security.krb5.conf ] && krb5=${flag#*=}
  is_server && flag=\"${flag//\"/\"\'\"\'\"}\"
  kept+=("$flag")
done
[ ${#lost[@]} = 0 ] ||
  refuse "The Java part runs with protections that Baton cannot honor: ${lost[*]}. If you can do without them, add these names to baton_ignored_flags."

add() { [[ -z $2 || ,$ignored, == *,$1,* ]] || settings+=("$1=$2"); }
if is_server; then add JAVA_TOOL_OPTIONS "${kept[*]}"; else add HADOOP_OPTS "${kept[*]}"; fi
add KRB5_CONFIG "$krb5"
add HADOOP_CREDSTORE_PASSWORD "$(variable HADOOP_CREDSTORE_PASSWORD)"

[ "$action" = write ] || run_as_daemon "$@"
set -eo pipefail
umask 077
echo "$origin" >"$1"
for setting in "${settings[@]}"; do
  printf '%s="%s"\n' "${setting%%=*}" "$(printf %s "${setting#*=}" | sed 's/["\\$`]/\\&/g')"
done >>"$1"
sync "$1"
