#!/bin/bash
# Runs before a release is applied. It refuses unsafe changes, and drains the hosts that are about to stop. It is idempotent.
# shellcheck source=packaging/helm/ostraka/files/common.sh
. /etc/ostraka/common.sh

sets=$(kube "apis/apps/v1/namespaces/$NAMESPACE/statefulsets?labelSelector=app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=$RELEASE")
installed=$(jq '.items[] | select(.metadata.name == env.RELEASE)' <<< "$sets")
claims=$(claims)
leaving=$(jq '.[] | select(.number >= (env.REPLICAS | tonumber) and (.removed // "started") == "started").number' <<< "$claims")

if has 'any(.items[]; .metadata.name != env.RELEASE)' "$sets"; then
  refuse "This chart cannot upgrade a release with separate config servers and shards. $HOW_TO_MOVE"
elif has 'any(.component) and all(.cluster | not)' "$claims" && [ "$RESTORING" = false ] && [ -z "$installed" ]; then
  refuse "Volumes of an earlier release $RELEASE with separate config servers and shards exist. $HOW_TO_MOVE"
elif has '.metadata.annotations["ostraka.io/fixed-values"] != env.FIXED_VALUES' "$installed"; then
  refuse "These values cannot change after the installation: $(jq -r '.metadata.annotations["ostraka.io/fixed-values"]' <<< "$installed")"
elif [ "$RESTORING" = true ] && has '.spec.replicas != (env.REPLICAS | tonumber)' "$installed"; then
  refuse "replicas cannot change while restore.from is set."
fi

if [ -n "$leaving" ]; then
  needed=$(($(sort -n <<< "$leaving" | tail -n 1) + 1))
  if has 'all(.cluster | not)' "$claims"; then
    refuse "replicas cannot be lowered before the cluster exists. If the volumes hold no data, uninstall the release and delete them."
  elif ((REPLICAS < 3)); then
    refuse "replicas cannot be lowered below 3, because each replica set needs three hosts."
  elif ! has ".spec.replicas >= $needed" "$installed"; then
    refuse "The volumes of hosts that do not run may hold data. Set replicas to $needed, and lower it afterwards."
  fi
fi

# Without a StatefulSet, no host runs yet, and the setup job does this.
if [ -n "$installed" ] && { [ -n "$leaving" ] || has 'any(.removed and .number < (env.REPLICAS | tonumber))' "$claims"; }; then
  copy_keys
  readmit_hosts
fi
[ -n "$leaving" ] || exit 0

# Repeats a removal until it has completed, and prints its progress.
await_removal() {
  local reply
  until reply=$(cluster "$1") && jq -c . <<< "$reply" && has '.state == "completed"' "$reply"; do sleep 5; done
}

listed=$(cluster '{listHosts: 1}')
removals=()
for number in $leaving; do
  if has "any(.hosts[]; .host == \"$(address "$number")\")" "$listed"; then
    label_claim "$number" removed '"started"'
    # All start before any is awaited, so that no member moves to a host that is about to leave.
    removals+=("{removeHost: '$(address "$number")'}")
    cluster "${removals[-1]}"
  elif has "any(.number == $number and (.removed | not))" "$claims"; then
    label_claim "$number" removed '"absent"'
  fi
done
for removal in "${removals[@]}"; do await_removal "$removal"; done

# One shard goes for each host, as long as more shards than hosts remain: first those that are draining, and last those in a zone.
removed=$(claims | jq 'map(select(.removed == "started").number)')
surplus=$(cluster '{listShards: 1}' | jq -r --argjson listed "$listed" --argjson removed "$removed" '
  [.shards[] | select(._id | IN($listed.replicaSets[].name))]
  | sort_by([(.draining | not), (.tags | length), -(._id | ltrimstr("shard") | tonumber? // 0)])
  | .[:[([length - (env.REPLICAS | tonumber), ($removed | length)] | min), 0] | max][]._id')
for shard in $surplus; do cluster "{removeShard: '$shard'}"; done
for shard in $surplus; do await_removal "{removeShard: '$shard'}"; done
for number in $(jq '.[]' <<< "$removed"); do label_claim "$number" removed '"completed"'; done
