#!/bin/bash
# The check for cloud-stop-instance.sh: finds a NameNode's virtual machine, and asks EC2 whether this
# account may stop it.
#
# It finds the instance in the same way. It repeats that code on purpose, so that it never loads the
# fencing script.
set -u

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
  *" $ip "*) fail "$ip is the local host, which cloud-stop-instance.sh never stops" ;;
esac

# A terminated instance may still show its address, so it is filtered out.
instance=$(aws ec2 describe-instances --output text \
  --filters "Name=network-interface.addresses.private-ip-address,Values=$ip" \
  'Name=instance-state-name,Values=pending,running,stopping,stopped' \
  --query 'Reservations[].Instances[].InstanceId') || fail 'the cloud cannot be asked'
case $instance in
  '') fail "no instance has the address $ip" ;;
  *[[:space:]]*) fail "more than one instance has the address $ip: $instance" ;;
esac

# A dry run always fails. The error DryRunOperation means that the command would have succeeded.
said=$(aws ec2 stop-instances --dry-run --force --instance-ids "$instance" 2>&1)
case $said in
  *DryRunOperation*) ;;
  *) fail "$instance ($ip) may not be stopped from here: ${said##*$'\n'}" ;;
esac

# A dry run tests only the permission. EC2 still refuses to stop an instance with stop protection,
# with a root volume on the instance store, or from a one-time Spot request.
echo 'BATON_FENCING_PROOF=partly'
echo "$instance ($ip) may be stopped from here, unless the instance forbids it (stop protection)"
