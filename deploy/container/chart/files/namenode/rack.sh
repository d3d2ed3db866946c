#!/bin/bash
# Hadoop's topology script. Prints the label RACK_LABEL of the node whose pod has the address $1.
# The NameNode remembers each answer. If the script fails, it uses the default rack only this once.
set -euo pipefail
# shellcheck disable=SC1091
. /etc/hadoop/conf/api.sh

rack=
# The address may also be that of a client in another namespace, or the name of a host.
if [[ $1 =~ ^[0-9a-f.:]+$ ]]; then
  selector="status.podIP=$1,status.phase!=Succeeded,status.phase!=Failed"
  pods=$(call_api "/api/v1/namespaces/$POD_NAMESPACE/pods?pretty=true&fieldSelector=$selector")
  node=$(awk -F'"' '$2 == "nodeName" { print $4; exit }' <<<"$pods")
  if [[ $node ]]; then
    description=$(call_api "/api/v1/nodes/$node?pretty=true")
    rack=$(awk -F'"' '$2 == ENVIRON["RACK_LABEL"] { print $4; exit }' <<<"$description")
  fi
fi
echo "/${rack:-default-rack}"
