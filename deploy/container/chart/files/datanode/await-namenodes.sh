#!/bin/bash
# Delays a DataNode's stop while the pods of the StatefulSet $1 are replaced, for up to $2 seconds.
# If a DataNode and the active NameNode stop together, writers wait for a minute, and open files can
# become unreadable. The DataNode serves its clients meanwhile.
set -u
# shellcheck disable=SC1091
. /etc/hadoop/conf/api.sh

# Outside a rollout, this is enough for a switchover. A pod on a lost node would never end.
DELETION_SECONDS=60

field() { sed -n "s/^    \"$1\": \"\{0,1\}\([^\",]*\).*/\1/p" <<<"$set" | tail -n 1; }

# The first sleep lets Helm or kubectl change the NameNodes too.
while sleep 5 && ((SECONDS < $2)); do
  path="/apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$1?pretty=true"
  set=$(call_api "$path" --retry 5) || break
  [[ $(field generation) == "$(field observedGeneration)" ]] || continue
  [[ $(field replicas) != 0 ]] || break
  [[ $(field currentRevision) == "$(field updateRevision)" ]] || continue
  # A pod that is being deleted does not count as updated.
  [[ $(field updatedReplicas) != "$(field replicas)" ]] || break
  ((SECONDS < DELETION_SECONDS)) || break
done
