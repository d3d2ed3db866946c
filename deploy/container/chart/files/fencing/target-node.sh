#!/bin/bash
# Prints the node that must be switched off to fence a NameNode. If the node must stay on, the script
# fails: with 3 if the kubelet has ended the pod for good, and with 1 if the NameNode may still run.
# With --in-any-state, it prints the node whatever the pod is doing, as a check needs it.
set -euo pipefail
# shellcheck disable=SC1091
. /etc/fencing/api.sh

# How long one run waits for the kubelet to end a pod.
WAIT_SECONDS=10
# A node counts as lost if its kubelet has not ended a pod this long after the grace period.
OVERDUE_SECONDS=60
KUBELET_PORT=10250

pod=${target_namenodeid:?}

read_pod() {
  local path="/api/v1/namespaces/$POD_NAMESPACE/pods/$pod?pretty=true"
  description=$(call_api "$path" --retry 2 --retry-delay 1) ||
    spare "the API server has not shown the pod $pod, so its node is unknown"
  container=$(sed -n '/^    "containerStatuses"/,/^    ]/p' <<<"$description" |
    sed -n '/^        "name": "namenode"/,/^      }/p')
}

# Prints a text field of the pod's metadata, spec or status.
field() { sed -n "s/^    \"$1\": \"\(.*\)\".*/\1/p" <<<"$description"; }

# Succeeds if the kubelet reports this state of the NameNode's container.
is_in_state() { [[ $container == *$'"state": {\n          "'$1'"'* ]]; }

# A container is ready once its RPC port is open.
is_ready() { is_in_state running && [[ $container == *'"ready": true'* ]]; }

# Kubernetes also marks the pods of a deleted node as failed, but leaves their containers running.
has_ended() { [[ $(field phase) =~ Succeeded|Failed ]] && is_in_state terminated; }

is_being_stopped() {
  local end
  end=$(field deletionTimestamp)
  [[ $end ]] && (($(date +%s) < $(date +%s --date "$end") + OVERDUE_SECONDS))
}

kubelet_answers() {
  # shellcheck disable=SC2016
  timeout 0.5 bash -c ': <"/dev/tcp/$0/$1"' "$(field hostIP)" "$KUBELET_PORT" 2>/dev/null
}

spare() {
  echo "$1. No node is switched off" >&2
  exit "${2:-1}"
}

read_pod
node=$(field nodeName)

if [[ ${1:-} != --in-any-state ]]; then
  # A kubelet that evicts a pod reports nothing until all its containers have ended.
  if kubelet_answers; then
    while is_ready && ! is_being_stopped && ((SECONDS < WAIT_SECONDS)); do
      sleep 0.2
      read_pod
    done
  fi
  if is_being_stopped; then
    until has_ended || ! is_being_stopped || ((SECONDS >= WAIT_SECONDS)); do
      sleep 0.2
      read_pod
    done
    has_ended || spare "Kubernetes is stopping or has replaced the pod $pod"
  fi
  ! has_ended || spare "the kubelet of $node has ended the pod $pod" 3
  # The last report from a lost node stays as it is, even if the NameNode was starting then. But
  # Kubernetes deletes the pods of such a node, and that deletion is overdue if we get here.
  if ! is_ready && [[ ! $(field deletionTimestamp) || $(field phase) == Pending ]]; then
    spare "the NameNode in the pod $pod has exited or is starting"
  fi
fi

case $node in
  '') spare "the pod $pod has no node" ;;
  "$NODE_NAME") spare "the pod $pod is on $node, the node of this controller" ;;
  *) echo "$node" ;;
esac
