#!/bin/bash
# The functions that the chart's scripts share.
set -euo pipefail
shopt -s inherit_errexit
umask 077

# Takes a path of the Kubernetes API, and further options of curl.
kube() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount host=$KUBERNETES_SERVICE_HOST
  if [[ $host = *:* ]]; then host="[$host]"; fi
  echo "Authorization: Bearer $(< $account/token)" |
    curl --silent --show-error --fail --max-time 30 --cacert $account/ca.crt --header @- "${@:2}" "https://$host:$KUBERNETES_SERVICE_PORT/$1"
}

# A mounted Secret is readable by its group, which the server rejects.
copy_keys() {
  cat /secret/keyfile > /tmp/next && mv /tmp/next /tmp/keyfile
  if [ -e /tls/tls.key ]; then
    { cat /tls/tls.crt && echo && cat /tls/tls.key; } > /tmp/next && mv /tmp/next /tmp/server.pem
  fi
}

# Takes hosts, separated by commas, and a command. Prints the reply of the first host that succeeds, or else the errors.
run_on() {
  local host errors=
  for host in ${1//,/ }; do
    if ostraka admin-command /etc/ostraka/server.conf "$host" <<< "$2" 2> /tmp/errors; then return; fi
    errors+="${host%%.*}: $(tail -n 1 /tmp/errors)"$'\n'
  done
  printf %s "$errors" >&2
  return 1
}

# The rest serves the jobs. They keep their state in labels of the volume claims, which outlast the release:
#   ostraka.io/cluster  The volume belongs to a cluster, so none may be created.
#   ostraka.io/removed  The chart is removing the volume's host ("started"), has done so ("completed"), or found that it never joined ("absent").

# Takes a jq condition and a JSON value, which may be empty.
has() { [ "$(jq "$1" <<< "$2")" = true ]; }

address() { echo "$RELEASE-$1.$DOMAIN:27017"; }

# Runs a command on one of the first three hosts, and repeats it until it succeeds.
cluster() {
  until run_on "$(address 0),$(address 1),$(address 2)" "$1"; do sleep 5; done
}

# Prints the claims of the release. Those of hosts have their pod's number.
claims() {
  kube "api/v1/namespaces/$NAMESPACE/persistentvolumeclaims?labelSelector=app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=$RELEASE" |
    jq '[.items[].metadata | {
      number: (.name | ltrimstr("data-\(env.RELEASE)-") | tonumber? // null),
      component: .labels["app.kubernetes.io/component"],
      cluster: .labels["ostraka.io/cluster"],
      removed: .labels["ostraka.io/removed"]}]'
}

# Takes a pod's number, a label, and its value as JSON.
label_claim() {
  kube "api/v1/namespaces/$NAMESPACE/persistentvolumeclaims/data-$RELEASE-$1" --request PATCH \
    --header 'Content-Type: application/merge-patch+json' --data "{\"metadata\": {\"labels\": {\"ostraka.io/$2\": $3}}}" > /dev/null
}

# Lets the hosts that the chart has removed, or begun to remove, return if they are wanted again.
readmit_hosts() {
  local all returning number shards shard
  all=$(claims)
  returning=$(jq 'map(select(.removed and .number < (env.REPLICAS | tonumber)))' <<< "$all")
  for number in $(jq '.[] | select(.removed != "absent").number' <<< "$returning"); do
    cluster "{removeHost: '$(address "$number")', cancel: true}"
  done
  if has 'any(.removed == "started")' "$returning"; then
    shards=$(cluster '{listShards: 1}' | jq -r '.shards[] | select(.draining)._id')
    for shard in $shards; do cluster "{stopShardDraining: '$shard'}"; done
  fi
  for number in $(jq '.[].number' <<< "$returning"); do label_claim "$number" removed null; done
}

# Ends a job without a retry.
refuse() {
  echo "$*" >&2
  exit 42
}
