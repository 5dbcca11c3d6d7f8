#!/bin/sh
# Runs a backup without the password on a command line.
set -eu
umask 077
jq -nr --rawfile user /archive-secret/username --rawfile password /archive-secret/password --rawfile hosts /etc/ostraka/hosts \
  '"mongodb://\($user | rtrimstr("\n") | @uri):\($password | rtrimstr("\n") | @uri)@\($hosts)"' > /tmp/uri
if [ -e /archive-secret/ca.crt ]; then export AWS_CA_BUNDLE=/archive-secret/ca.crt; fi
exec ostraka backup --uri-file /tmp/uri "$@"
