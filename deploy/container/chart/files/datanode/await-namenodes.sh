#!/bin/bash
# Delays a DataNode's stop while the pods of the StatefulSet $1 are replaced. If a DataNode and the
# active NameNode stop together, writers wait for a minute, and open files can become unreadable. The
# DataNode serves its clients meanwhile.
#
# Only a rollout of the DataNodes, whose StatefulSet is $2, waits for more than a minute. It goes on
# if no NameNode's pod has been replaced for $3 seconds, and at the latest after $4 seconds.
set -u
# shellcheck disable=SC1091
. /etc/hadoop/conf/api.sh
namenodes=$1 datanodes=$2 stuck_seconds=$3 limit_seconds=$4

# This is enough for a switchover.
SHORT_SECONDS=60

# read_set NAME EXPRESSION
read_set() { call_api "/apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$1" --retry 5 | json "$2"; }

IS_ROLLING='it["status"].get("currentRevision") != it["status"].get("updateRevision")'
# A pod that is being deleted does not count as updated.
IS_REPLACING='it["metadata"]["generation"] != it["status"].get("observedGeneration") or
  it["status"]["replicas"] > 0 and
  ('$IS_ROLLING' or it["status"].get("updatedReplicas") != it["status"]["replicas"])'

is_replacing_namenodes() { [[ $(read_set "$namenodes" "$IS_REPLACING") == True ]]; }

is_in_own_rollout() { [[ $(read_set "$datanodes" "$IS_ROLLING") == True ]]; }

# The time at which a pod was created or deleted. Its deletionTimestamp is the end of its grace period.
CHANGED='"%s %d seconds ago" % (it["metadata"].get("deletionTimestamp", it["metadata"]["creationTimestamp"]),
  it["metadata"].get("deletionGracePeriodSeconds", 0))'

# The times of the pods count, so that the DataNodes do not each wait for a rollout that is stuck.
is_making_progress() {
  local count number newest
  count=$(read_set "$namenodes" 'it["status"]["replicas"]') || return
  newest=$(for ((number = 0; number < count; number++)); do
    call_api "/api/v1/namespaces/$POD_NAMESPACE/pods/$namenodes-$number" --retry 5 | json "$CHANGED"
  done | date --file - +%s | sort -n | tail -n 1)
  ((newest + stuck_seconds > $(date +%s)))
}

# The first sleep lets Helm or kubectl change the NameNodes too.
while sleep 5 && ((SECONDS < limit_seconds)) && is_replacing_namenodes; do
  ((SECONDS < SHORT_SECONDS)) || { is_in_own_rollout && is_making_progress; } || break
done
