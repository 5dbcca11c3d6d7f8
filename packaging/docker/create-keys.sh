#!/bin/sh
# Writes the root password to a directory and, once, the member key, a certificate authority and the servers' certificate.
set -eu
if [ -n "$(ls -A /previous)" ]; then
  echo "This project has volumes of the Compose file of 0.8.0, which hosts cannot open. Dump the data with that file and mongodump," \
    "start this one under another project name (-p), and run mongorestore. See docs/start/installation.md." >&2
  exit 1
fi
cd "$1"
umask 077
printf '%s' "$OSTRAKA_ROOT_PASSWORD" > root-password
chown 10001 root-password
if [ -e ca.pem ]; then exit 0; fi

openssl rand -base64 756 > cluster.key
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 825 -subj '/CN=Ostraka CA' \
  -keyout ca.key -out ca.new -addext keyUsage=critical,keyCertSign
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 825 -subj '/O=Ostraka/CN=server' \
  -CA ca.new -CAkey ca.key -keyout server.key -out server.pem \
  -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
  -addext subjectAltName=DNS:host1,DNS:host2,DNS:host3,DNS:localhost,IP:127.0.0.1
cat server.key >> server.pem
rm ca.key server.key
chown 10001 cluster.key server.pem
chmod 644 ca.new
mv ca.new ca.pem
