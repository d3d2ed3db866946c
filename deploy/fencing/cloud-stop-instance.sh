#!/bin/bash
# Stops the old active's virtual machine, by force, and says "fenced" only once the cloud reports
# it as stopped or terminated. Written for the AWS command line; others have the same three calls.
#
# The account this runs under needs ec2:DescribeInstances and ec2:StopInstances, the latter
# limited to the NameNodes' instances (by a tag, say): that limit is the guard. An address that
# fits no instance, or more than one, is not acted upon.
set -u

# A check has this variable. If this script is named as a check by mistake, it must do no harm.
[ -z "${BATON_FENCING_REHEARSAL:-}" ] || exec "$(dirname "$0")/cloud-check.sh"

# The script gives up after this time, because a failover waits for it. The instance still stops,
# and without a lease the controller tries again. `baton status` reads this line.
BATON_FENCING_LIMIT_SECONDS=30

polls=${BATON_POWER_POLLS:-120}
address=${target_address:-${source_address:-}}

fail() {
  echo "$1" >&2
  exit 1
}

# Without automatic failover, `haadmin -failover` runs a method against both NameNodes, and names the
# new active one as the target. The variable's spelling depends on the release of Hadoop.
automatic=$(printenv dfs_ha_automatic_failover_enabled dfs_ha_automatic-failover_enabled)
if [ -z "${source_address:-}" ] && grep -qix ' *false *' <<<"$automatic"; then
  fail "the target may be the NameNode that takes over, because automatic failover is off: write the method as shell(/bin/true, PATH/cloud-stop-instance.sh)"
fi

ip=${address#*/}
ip=${ip%:*}
case $ip in
  '' | *'<unresolved>'*) fail "no IP address in \"$address\": the name could not be resolved" ;;
esac
case " $(hostname -I 2>/dev/null) " in
  *" $ip "*) fail "$ip is the local host, which this script never stops" ;;
esac

ec2() {
  local left=$((BATON_FENCING_LIMIT_SECONDS - SECONDS))
  [ "$left" -gt 0 ] && timeout "$left" aws ec2 "$@"
}

ask() {
  ec2 describe-instances --output text "$@"
}

find_instance() {
  ask --filters "Name=network-interface.addresses.private-ip-address,Values=$ip" \
    "Name=instance-state-name,Values=$1" --query 'Reservations[].Instances[].InstanceId'
}

# A terminated instance may still show an address that another one has by now. So it counts only if
# no other instance has the address. An instance that EC2 no longer lists proves nothing, because
# the region or the account may be the wrong one.
for states in pending,running,stopping,stopped shutting-down terminated; do
  instance=$(find_instance "$states") || fail 'the cloud cannot be asked'
  [ -z "$instance" ] || break
done
case $instance in
  '') fail "no instance has the address $ip" ;;
  *[[:space:]]*) fail "more than one instance has the address $ip: $instance" ;;
esac

# With --force alone, EC2 first waits for an orderly shutdown. The second command is for an older
# `aws`, which does not know --skip-os-shutdown.
ec2 stop-instances --force --skip-os-shutdown --instance-ids "$instance" >/dev/null ||
  ec2 stop-instances --force --instance-ids "$instance" >/dev/null ||
  echo "the cloud did not take the command; asking for the state of $instance" >&2
state=unknown
while [ "$polls" -gt 0 ] && [ "$SECONDS" -lt "$BATON_FENCING_LIMIT_SECONDS" ]; do
  state=$(ask --instance-ids "$instance" --query 'Reservations[].Instances[].State.Name')
  if [ "$state" = stopped ] || [ "$state" = terminated ]; then
    echo "$instance ($ip) is $state"
    exit 0
  fi
  polls=$((polls - 1))
  [ "$polls" -eq 0 ] || sleep 1
done
fail "$instance ($ip) is \"$state\", not stopped"
