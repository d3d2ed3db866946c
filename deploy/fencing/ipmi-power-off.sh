#!/bin/bash
# Switches the old active's host off through its BMC, and says "fenced" only once the BMC reports
# the power off. A host that is off already counts as fenced.
#
# Guards: a host that is not in the list is not touched, and never the host this runs on.
#
# The list, /etc/baton/fencing/bmc.conf (owned by hdfs, mode 0600), one host a line:
#   <NameNode host as in hdfs-site.xml>  <BMC address>  <user>  <file with the password>  [options]
#   nn1.example.com  bmc1.example.com  admin  /etc/baton/fencing/bmc1.secret
# The options are those of ipmitool, such as `-C 3` or `-p 6230`.
# The password stays in its file: arguments and environment can be read by others.
set -u

# A check has this variable. If this script is named as a check by mistake, it must do no harm.
[ -z "${BATON_FENCING_REHEARSAL:-}" ] || exec "$(dirname "$0")/ipmi-check.sh"

# The script gives up after this time. A host that loses its power often takes its BMC with it, and
# the failover waits for this script before it relies on the lease. `baton status` reads this line.
BATON_FENCING_LIMIT_SECONDS=25
# The time for one ipmitool command. Raise both limits for a slow BMC.
command_seconds=9

list=${BATON_BMC_LIST:-/etc/baton/fencing/bmc.conf}
polls=${BATON_POWER_POLLS:-60}
host=${target_host:-${source_host:-}}
address=${target_address:-${source_address:-}}

fail() {
  echo "$1" >&2
  exit 1
}

[ -n "$host" ] || fail 'neither target_host nor source_host is set: run this script as a fencing method'

# Without automatic failover, `haadmin -failover` runs a method against both NameNodes, and names the
# new active one as the target. The variable's spelling depends on the release of Hadoop.
automatic=$(printenv dfs_ha_automatic_failover_enabled dfs_ha_automatic-failover_enabled)
if [ -z "${source_address:-}" ] && grep -qix ' *false *' <<<"$automatic"; then
  fail "the target may be the NameNode that takes over, because automatic failover is off: write the method as shell(/bin/true, PATH/ipmi-power-off.sh)"
fi

# target_address is host/ip:port; the ip may be missing where the name could not be resolved.
ip=${address#*/}
ip=${ip%:*}
for own in $(hostname) $(hostname -f 2>/dev/null) $(hostname -I 2>/dev/null); do
  if [ "$own" = "$host" ] || [ "$own" = "$ip" ]; then
    fail "$host is the local host, which this script never switches off"
  fi
done

[ -r "$list" ] || fail "cannot read $list"
[ "$(tr -d '\0' <"$list" | wc -c)" -eq "$(wc -c <"$list")" ] ||
  fail "$list is in UTF-16: save it as UTF-8"
# Accepts a file from Windows: a byte order mark, \r\n line endings, and no final newline.
rows() {
  LC_ALL=C sed -e '1s/^\xEF\xBB\xBF//' -e 's/\r$//' "$list"
  echo
}
bmc='' user='' secret='' options=()
while read -r name bmc_address bmc_user bmc_secret rest; do
  [ "$name" = "$host" ] || continue
  bmc=$bmc_address user=$bmc_user secret=$bmc_secret options=()
  [[ $rest != -[A-Za-z]* ]] || read -ra options <<<"${rest%%#*}"
done < <(rows)
[ -n "$secret" ] || fail "$list has no line for $host with a BMC, a user and a password file"
[ -z "$(find "$secret" -perm /077 2>/dev/null)" ] ||
  echo "others of this host may read the password in $secret: chmod 600 $secret" >&2

ipmi() {
  local left=$((BATON_FENCING_LIMIT_SECONDS - SECONDS))
  [ "$left" -gt 0 ] || return 1
  timeout $((left < command_seconds ? left : command_seconds)) \
    ipmitool -I lanplus -H "$bmc" -U "$user" -f "$secret" ${options[@]+"${options[@]}"} \
    "${@:2}" chassis power "$1"
}

# Sets `state` to the answer of the BMC, which is empty if the BMC does not answer.
off() {
  state=$(ipmi status)
  # Some older BMCs ignore the question for their cipher suites. ipmitool 1.8.19 then waits 10 s in
  # every command before it chooses suite 3. 124 is the exit code of a timeout.
  if [ $? -eq 124 ] && [[ ${options[*]-} != *-C* ]]; then
    state=$(command_seconds=5 ipmi status -C 3) && options+=(-C 3)
  fi
  [[ $state == *'Power is off'* ]]
}

if off; then
  echo "$host is off already"
  exit 0
fi
if ! ipmi off; then
  [ -n "$state" ] || fail "the BMC $bmc of $host does not answer as $user"
  echo "the BMC $bmc did not take the command; asking for its state" >&2
fi
while [ "$polls" -gt 0 ] && [ "$SECONDS" -lt "$BATON_FENCING_LIMIT_SECONDS" ]; do
  if off; then
    echo "$host is off"
    exit 0
  fi
  polls=$((polls - 1))
  [ "$polls" -eq 0 ] || sleep 1
done
fail "the BMC $bmc does not report $host as off"
