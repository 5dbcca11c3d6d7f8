#!/bin/bash
# Delays SIGTERM until every replica set keeps a majority without this host. A rollout ignores disruption budgets.
# Takes the scheme of the HTTP port, and the longest wait in seconds.

# Kubernetes removes a pod from its Service only after it has begun to stop it.
sleep 5
while ((SECONDS < $2)); do
  status=$(curl --silent --insecure --max-time 10 --output /dev/null --write-out '%{http_code}' "$1://127.0.0.1:28017/health/restartable")
  # curl exits with 28 if the server is too busy to reply. The status 409 means that waiting cannot help.
  if (($? != 28)) && [ "$status" != 503 ]; then exit 0; fi
  sleep 2
done
echo "The other hosts did not catch up within $2 seconds, so stopping this one costs a replica set its majority." >&2
exit 1
