#!/bin/bash
# Reads the power state of a NameNode's node. It also runs against the active NameNode, so it must
# change nothing.
set -euo pipefail

node=$(/etc/fencing/target-node.sh --in-any-state)
system=$(<"/etc/power-switches/$node")
answer=$(curl -fsS --max-time 10 --config /etc/power-switches/curlrc "$system")
if ! grep -q '"PowerState"' <<<"$answer"; then
  echo "the URL of $node in the Secret power-switches reports no power state" >&2
  exit 1
fi
echo BATON_FENCING_PROOF=partly
echo "the power switch of $node answers"
