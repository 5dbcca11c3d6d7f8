#!/bin/bash
# Runs beside the hosts of a release: it creates the cluster if there is none, and waits until it has settled. It is idempotent.
# shellcheck source=packaging/helm/ostraka/files/common.sh
. /etc/ostraka/common.sh

# init refuses unless every host replies and none has a cluster. The labels cover volumes whose hosts have lost their data.
create_cluster() {
  local output
  until output=$(ostraka init "$(address 0)" --config=/etc/ostraka/server.conf --rootPasswordFile=/secret/root-password 2>&1); do
    echo "$output"
    [[ $output != *'already belongs to'* ]] || return 0
    sleep 5
  done
  echo "$output"
}

create_monitoring_user() {
  local name user found
  name=$(jq -Rs 'rtrimstr("\n")' /monitor/username)
  found=$(cluster "{usersInfo: $name}")
  # The password of a user with other roles, such as root, must not change.
  if jq -e '.users[0].roles | select(.) | . != [{role: "clusterMonitor", db: "admin"}]' <<< "$found" > /dev/null; then
    refuse "The user $name of monitoring.secret exists with other roles than clusterMonitor."
  fi
  user=$(jq -Rsc --argjson name "$name" --argjson found "$found" \
    '{(if $found.users[0] then "updateUser" else "createUser" end): $name, pwd: rtrimstr("\n"), roles: ["clusterMonitor"]}' /monitor/password)
  run_on "$(< /etc/ostraka/hosts)" "$user" > /dev/null
}

# A rollout waits for each new pod to be ready, which needs the others. If none works, as after an installation with a wrong
# value, all must get the correction at once.
replace_pods_if_none_is_ready() {
  local selector="labelSelector=app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=$RELEASE" set names name
  until
    set=$(kube "apis/apps/v1/namespaces/$NAMESPACE/statefulsets?$selector" | jq '.items[0]')
    has '.status.observedGeneration and .status.observedGeneration == .metadata.generation' "$set"
  do sleep 1; done
  names=$(kube "api/v1/namespaces/$NAMESPACE/pods?$selector" | jq -r --argjson set "$set" '.items
    | select(all(.[].status.conditions[]?; .type != "Ready" or .status != "True"))
    | .[].metadata | select(.labels["controller-revision-hash"] != $set.status.updateRevision and .deletionTimestamp == null).name')
  for name in $names; do
    echo "Replacing $name, because no pod is ready."
    kube "api/v1/namespaces/$NAMESPACE/pods/$name" --request DELETE > /dev/null
  done
}

copy_keys
replace_pods_if_none_is_ready
exists=$(claims | jq 'any(.cluster)')
if [ "$exists" = true ]; then
  echo "The volumes belong to a cluster, so none is created. If all have lost their data, see docs/runbooks/restore-in-kubernetes.md."
elif [ "$RESTORING" = false ]; then
  create_cluster
fi

cluster '{listHosts: 1}' > /dev/null
numbers=$(claims | jq '.[] | select(.number and (.cluster | not)).number')
for number in $numbers; do label_claim "$number" cluster '"true"'; done
readmit_hosts
if [ -e /monitor ]; then create_monitoring_user; fi

until
  listed=$(cluster '{listHosts: 1}')
  jq -e '.settled and ([.hosts[] | select(.state == "up")] | length) >= (env.REPLICAS | tonumber)' <<< "$listed" > /dev/null
do
  jq -c '{hosts: [.hosts[] | "\(.host | split(".")[0]) \(.state)"], problems: [.problems[]?.title]}' <<< "$listed"
  sleep 10
done
echo "The cluster has settled."
