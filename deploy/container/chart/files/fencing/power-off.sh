#!/bin/bash
# Switches off the node of a NameNode through Redfish. Exits with 0 only if the power is off, or if
# the kubelet has ended the NameNode's pod.
set -euo pipefail
BATON_FENCING_LIMIT_SECONDS=25

node=$(/etc/fencing/target-node.sh) || case $? in
  3) exit 0 ;;
  *) exit 1 ;;
esac
system=$(<"/etc/power-switches/$node")
redfish() { curl -fsS --max-time 4 --config /etc/power-switches/curlrc "$@"; }

# The request may fail because the power is already off, so the state decides.
redfish --json '{"ResetType": "ForceOff"}' "$system/Actions/ComputerSystem.Reset" || true
until redfish "$system" | grep -o '"PowerState" *: *"Off"'; do
  if ((SECONDS >= BATON_FENCING_LIMIT_SECONDS - 5)); then
    echo "the power switch of $node has not reported that the power is off" >&2
    exit 1
  fi
  sleep 1
done
