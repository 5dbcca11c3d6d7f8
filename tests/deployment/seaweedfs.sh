#!/usr/bin/env bash
# seaweedfs.sh DIRECTORY PORT: becomes an S3 server on loopback, which uses eight ports from PORT, and prints "S3 is ready".
# It has the bucket "backups". Its access key and secret key are both "test".
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
port=$2
bash "$root/tests/deployment/components.sh" seaweedfs
mkdir -p "$1"
cd "$1"
echo '{"identities": [{"name": "test", "credentials": [{"accessKey": "test", "secretKey": "test"}], "actions": ["Admin"]}]}' > s3.json

put() {
  curl --silent --fail --noproxy '*' --max-time 20 --output /dev/null --request PUT --aws-sigv4 aws:amz:us-east-1:s3 --user test:test \
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --header 'Content-Type: text/plain' --data "$2" "http://127.0.0.1:$port/$1"
}
(
  until put backups '' || true; put backups/ready yes; do kill -0 $$; sleep 0.3; done
  echo 'S3 is ready'
) &

exec "$root/target/components/seaweedfs/bin/weed" -logtostderr server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 \
  -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=1024 -volume.max=100 \
  -s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock \
  -s3.port="$port" -s3.port.grpc=$((port + 1)) -master.port=$((port + 2)) -master.port.grpc=$((port + 3)) \
  -volume.port=$((port + 4)) -volume.port.grpc=$((port + 5)) -filer.port=$((port + 6)) -filer.port.grpc=$((port + 7)) 2>> log
