#!/bin/bash
# The steps before (drain) and after (roll) Helm applies a release. Both are idempotent.
set -euo pipefail
shopt -s inherit_errexit

account=/var/run/secrets/kubernetes.io/serviceaccount
core=api/v1/namespaces/$NAMESPACE
sets=apis/apps/v1/namespaces/$NAMESPACE/statefulsets
selector=labelSelector=app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=$RELEASE

kube() {
  local host=$KUBERNETES_SERVICE_HOST
  if [[ $host = *:* ]]; then host="[$host]"; fi
  echo "Authorization: Bearer $(< $account/token)" |
    curl --silent --show-error --fail --max-time 30 --cacert $account/ca.crt --header @- "${@:2}" "https://$host:$KUBERNETES_SERVICE_PORT/$1"
}

run_on() { ostraka admin-command /etc/ostraka/server.conf "$1" "$2"; }
cluster() { run_on "$CONFIG_SERVERS" "$1"; }
registered_shards() { cluster '{listShards: 1}' | jq -r '.shards[]._id'; }

# A label on a shard's first volume records that the chart drained it, and may therefore add it again.
claim_of() { echo "$core/persistentvolumeclaims/data-$RELEASE-$1-0"; }
label_drained() {
  kube "$(claim_of "$1")" --request PATCH --header 'Content-Type: application/merge-patch+json' \
    --data "{\"metadata\": {\"labels\": {\"ostraka.io/drained\": $2}}}" > /dev/null
}

drain() {
  local surplus shard registered pending=true
  surplus=$(kube "$sets?$selector" | jq -r '.items[].metadata.labels["app.kubernetes.io/component"]
    | select(startswith("shard") and (.[5:] | tonumber) >= (env.SHARDS | tonumber))')
  while [ -n "$surplus" ] && $pending; do
    pending=false
    registered=$(registered_shards)
    for shard in $surplus; do
      grep -qx "$shard" <<< "$registered" || continue
      pending=true
      label_drained "$shard" '"true"'
      cluster "{removeShard: '$shard'}" | jq -c --arg shard "$shard" '{$shard, state, remaining, blockers}'
    done
    sleep 5
  done
}

# Restarts the outdated pods of a StatefulSet one at a time: first those that are not ready, and the primary last.
roll_set() {
  local set pods next primary
  echo "Waiting until $1 is up to date and ready"
  while sleep 3; do
    set=$(kube "$sets/$RELEASE-$1")
    jq -e '.status.observedGeneration == .metadata.generation' <<< "$set" > /dev/null || continue
    pods=$(kube "$core/pods?$selector,app.kubernetes.io/component=$1" | jq --argjson set "$set" '
      .items | select(length == $set.spec.replicas and all(.metadata.deletionTimestamp == null)) | map({
        name: .metadata.name,
        ready: any(.status.conditions[]?; .type == "Ready" and .status == "True"),
        outdated: (.metadata.labels["controller-revision-hash"] != $set.status.updateRevision)})')
    [ -n "$pods" ] || continue
    if jq -e 'all(.ready and (.outdated | not))' <<< "$pods" > /dev/null; then return; fi
    if jq -e 'all(.ready)' <<< "$pods" > /dev/null; then
      primary=$(run_on "$RELEASE-$1-0.$DOMAIN:27017" '{hello: 1}' | jq -er '.primary // .msg') || continue
      next=$(jq -r --arg primary "${primary%%.*}" 'map(select(.outdated).name) | min_by(. == $primary)' <<< "$pods")
    else
      next=$(jq -r 'first(.[] | select(.outdated and (.ready | not)).name)' <<< "$pods")
    fi
    # Unlike a deletion, an eviction respects the disruption budget.
    if [ -n "$next" ] && kube "$core/pods/$next/eviction" \
      --json "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$next\"}}" > /dev/null; then
      echo "Restarting $next"
    fi
  done
}

undo_drain() {
  local drained registered
  drained=$(kube "$(claim_of "$1")" | jq -r '.metadata.labels["ostraka.io/drained"]')
  [ "$drained" = true ] || return 0
  registered=$(registered_shards)
  if grep -qx "$1" <<< "$registered"; then
    cluster "{stopShardDraining: '$1'}" > /dev/null
  else
    cluster "{addShard: '$1/$RELEASE-$1-0.$DOMAIN:27017'}" > /dev/null
  fi
  label_drained "$1" null
}

# Waits until the named shards are registered, and adds the zones that they lack.
await_shards() {
  local listing missing command
  while true; do
    listing=$(cluster '{listShards: 1}')
    missing=$(jq -r '$ARGS.positional - [.shards[]._id] | join(", ")' --args "$@" <<< "$listing")
    [ -n "$missing" ] || break
    echo "Waiting for $missing to register; see the log of the primary"
    sleep 5
  done
  jq -c --argjson zones "$ZONES" '.shards[] | {addShardToZone: ._id, zone: (($zones[._id] // []) - (.tags // []))[]}' <<< "$listing" |
    while read -r command; do cluster "$command" > /dev/null; done
}

# A shard can register just after the drain, or be left from an installation with more shards.
reject_stopped_shards() {
  local shard registered
  registered=$(registered_shards)
  for shard in $registered; do
    if [[ $shard =~ ^shard([1-9][0-9]*)$ ]] && ((BASH_REMATCH[1] >= SHARDS)); then
      echo "$shard belongs to the cluster, but has no pods. Set shards to $((BASH_REMATCH[1] + 1)), then lower it to drain the shard." >&2
      return 1
    fi
  done
}

roll() {
  local wanted name
  mapfile -t wanted < <(seq --format 'shard%.0f' 0 $((SHARDS - 1)))
  for name in config "${wanted[@]}" router; do roll_set "$name"; done
  for name in "${wanted[@]}"; do undo_drain "$name"; done
  await_shards "${wanted[@]}"
  reject_stopped_shards
}

case $1 in
  drain) drain ;;
  roll) roll ;;
esac
