#!/bin/sh
# Copies the keys, then runs its arguments. A mounted Secret is readable by its group, which the server rejects.
set -eu
umask 077
cat /secret/keyfile > /tmp/keyfile
if [ -e /tls/tls.key ]; then { cat /tls/tls.crt; echo; cat /tls/tls.key; } > /tmp/server.pem; fi
# The root of a volume belongs to another user.
if [ -n "${DATA_DIRECTORY:-}" ]; then mkdir -p "$DATA_DIRECTORY"; fi
exec "$@"
