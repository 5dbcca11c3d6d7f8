#!/bin/bash
# Starts a host. The arguments are further options.
# shellcheck source=packaging/helm/ostraka/files/common.sh
. /etc/ostraka/common.sh

copy_keys
# The kubelet updates the mounts when a Secret changes, and the server loads the files when they change.
while sleep 5 && kill -0 $$; do copy_keys || true; done > /dev/null 2>&1 &

# Once a restore has ended, the same restore must not take this volume for its own result.
[ -n "${RESTORING:-}" ] || rm -f "$DATA_DIRECTORY.restored"

locality=(--locality=)
if [ -n "${NODE_NAME:-}" ]; then
  if node=$(kube "api/v1/nodes/$NODE_NAME" --retry 2 --retry-all-errors); then
    locality=("--locality=$(jq -r '.metadata.labels["topology.kubernetes.io/zone"] // ""' <<< "$node")")
  else
    echo "Cannot read the zone of the node $NODE_NAME. The host keeps the locality that it had, if any." >&2
    locality=()
  fi
fi

exec ostraka start --config=/etc/ostraka/server.conf --data="$DATA_DIRECTORY" --advertise="$ADDRESS" --bind_ip="$ADDRESS,127.0.0.1" \
  --join="$(< /etc/ostraka/hosts)" --shards=1 "${locality[@]}" "$@"
