#!/bin/sh
# Runs a backup without the password on a command line.
set -eu
umask 077
jq -nr --rawfile user /secret/username --rawfile password /secret/password \
  '"mongodb://\($user | rtrimstr("\n") | @uri):\($password | rtrimstr("\n") | @uri)@\(env.ROUTERS)"' > /tmp/uri
if [ -e /secret/ca.crt ]; then export AWS_CA_BUNDLE=/secret/ca.crt; fi
exec ostraka backup --uri-file /tmp/uri "$@"
