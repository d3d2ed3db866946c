# shellcheck shell=bash
# call_api PATH [OPTION...]: calls the API server of Kubernetes with curl, as the pod's account.
call_api() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount
  # This address needs no DNS, which may have been lost with a node.
  local host=$KUBERNETES_SERVICE_HOST
  [[ $host != *:* ]] || host=[$host]
  echo "header = \"Authorization: Bearer $(<$account/token)\"" |
    curl -fsSg --max-time 2 --config - --cacert $account/ca.crt "${@:2}" \
      "https://$host:$KUBERNETES_SERVICE_PORT$1"
}
