#!/bin/bash
# Points the Service $1 at this pod while its NameNode is active. A Service has one selector, so the
# old NameNode's pod need not give it up, which a lost node could not do.
set -u
# shellcheck disable=SC1091
. /etc/hadoop/conf/api.sh

patch="{\"spec\": {\"selector\": {\"statefulset.kubernetes.io/pod-name\": \"$POD_NAME\"}}}"
is() { curl -fs --max-time 3 --output /dev/null "localhost:9872/health/$1"; }

# The claim is repeated, because a late request of the old NameNode's pod may have replaced it.
next=0
while sleep 1; do
  if ! is active; then
    next=0
  # A controller without a session is not ready, and its NameNode may have been replaced.
  elif ((SECONDS >= next)) && is ready; then
    call_api "/api/v1/namespaces/$POD_NAMESPACE/services/$1" --output /dev/null --request PATCH \
      --header 'Content-Type: application/merge-patch+json' --data "$patch" && next=$((SECONDS + 10))
  fi
done
