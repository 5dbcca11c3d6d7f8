#!/bin/sh
# Creates the cluster. init refuses unless all three hosts reply and none of them has one.
set -eu
until output=$(ostraka init host1 --config /setup/server.conf --rootPasswordFile /keys/root-password 2>&1); do
  case $output in *'already belongs to'*) break ;; esac
  echo "$output"
  sleep 5
done
echo "$output"
touch /tmp/created
# "docker compose up --wait" takes a service that ends for a failure.
exec sleep infinity
