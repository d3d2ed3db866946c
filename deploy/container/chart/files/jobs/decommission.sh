#!/bin/bash
# Makes the NameNodes read their exclude file. Exits when the DataNodes in LEAVING can stop without
# the loss of a block, and when those in STAYING are in service.
set -uo pipefail

# Within this time, the kubelets of all NameNodes have renewed the exclude file.
RENEWAL_SECONDS=100

address_of() { getent hosts "$1" | awk '{ print $1; exit }'; }

status_of() {
  awk -v name="$1:9866" '$1 == "Name:" { node = $2 }
    node == name && sub(/^Decommission Status : /, "") { print; exit }' <<<"$report"
}

# Hadoop can finish a decommissioning although the DataNode has blocks of open files (HDFS-17658).
find_open_files() {
  hdfs fsck / -openforwrite -files -blocks -locations | awk -v addresses="$*" '
    BEGIN { split(addresses, list) }
    /^\// { file = /OPENFORWRITE/ ? $0 : ""; sub(/ [0-9]+ bytes, .*/, "", file) }
    /^The filesystem under path/ { is_complete = 1 }
    file != "" {
      for (at in list) if (index($0, "[" list[at] ":9866,")) found[file]
    }
    END {
      for (file in found) print "the open file " file " has a block on a DataNode that leaves"
      if (!is_complete) print "hdfs fsck has failed"
    }'
}

# Prints a line for each reason to wait.
find_obstacles() {
  report=$(hdfs dfsadmin -report) || { echo 'no NameNode has listed the DataNodes'; return; }
  local host address status addresses=() is_done=true
  for host in $STAYING; do
    [[ $(status_of "$(address_of "$host")") != Decommission* ]] || echo "$host is not yet in service"
  done
  for host in $LEAVING; do
    address=$(address_of "$host")
    addresses+=("$address")
    status=$(status_of "$address")
    [[ $status != Decommissioned ]] || continue
    is_done=false
    echo "$host is not decommissioned. Its state is: ${status:-not running}"
  done
  if [[ $LEAVING ]] && $is_done; then find_open_files "${addresses[@]}"; fi
}

while true; do
  is_renewed=$((SECONDS >= RENEWAL_SECONDS))
  # A NameNode that is down reads the file when it starts.
  hdfs dfsadmin -refreshNodes
  obstacles=$(find_obstacles)
  if [[ ! $obstacles ]] && ((is_renewed)); then exit 0; fi
  echo "${obstacles:-waiting until all NameNodes have the exclude file}"
  sleep 30
done
