#!/bin/bash
# Restores this host's part of a backup onto an empty volume. The cluster then adds the other copies.
# shellcheck source=packaging/helm/ostraka/files/common.sh
. /etc/ostraka/common.sh

record=$DATA_DIRECTORY.restored
hosts=$(< /etc/ostraka/hosts)
if [ -e "$DATA_DIRECTORY" ]; then
  [ "$(cat "$record" 2> /dev/null)" != "$SOURCE" ] || exit 0
  echo "This volume has data that was not restored from $SOURCE. Restore under another release name, or clear restore.from to use this data." >&2
  exit 1
fi

# A host that the restored cluster already knows has lost its volume since, and gets the current data from the others.
copy_keys
if ! run_on "$hosts" '{listHosts: 1}' 2> /dev/null | jq -e 'any(.hosts[]; .host == "\(env.ADDRESS):27017")' > /dev/null; then
  if [ -e /archive-secret/ca.crt ]; then export AWS_CA_BUNDLE=/archive-secret/ca.crt; fi
  staging=$DATA_DIRECTORY.restoring
  rm -rf "$staging"
  ostraka restore --to "$staging" --start-on "$hosts" --only "$ADDRESS" "$@"
fi
printf %s "$SOURCE" > "$record"
sync "$record"
if [ -n "${staging:-}" ]; then
  mv "$staging/$ADDRESS-27017" "$DATA_DIRECTORY"
  rm -rf "$staging"
fi
