#!/bin/bash
# The check for ipmi-power-off.sh: asks the BMC of a NameNode's host for the power state.
#
# It reads the same list in the same way. It repeats that code on purpose, so that it neither
# contains nor loads a command that switches a host off.
set -u

command_seconds=9

list=${BATON_BMC_LIST:-/etc/baton/fencing/bmc.conf}
host=${target_host:-${source_host:-}}
address=${target_address:-${source_address:-}}

fail() {
  echo "$1" >&2
  exit 1
}

[ -n "$host" ] || fail 'neither target_host nor source_host is set: name this script in baton.fencing.shell.checks'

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
    fail "$host is the local host, which ipmi-power-off.sh never switches off"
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

status() {
  timeout "$command_seconds" \
    ipmitool -I lanplus -H "$bmc" -U "$user" -f "$secret" ${options[@]+"${options[@]}"} \
    "$@" chassis power status
}

state=$(status)
# After a timeout, the fencing script tries cipher suite 3, for older BMCs.
if [ $? -eq 124 ] && [[ ${options[*]-} != *-C* ]]; then
  state=$(command_seconds=5 status -C 3) &&
    state="$state. Add -C 3 to its line in $list, which saves $command_seconds s"
fi
[[ $state == *'Power is'* ]] || fail "the BMC $bmc of $host does not answer as $user"
# An account that may read the power is not always allowed to switch it.
echo BATON_FENCING_PROOF=partly
echo "the BMC $bmc answers for $host: $state"
