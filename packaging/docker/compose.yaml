# Three hosts with TLS, a member key and the user root. The cluster survives the loss of one.
name: ostraka

x-container: &container
  build: &image {context: ../../dist, dockerfile: ../packaging/docker/Dockerfile}
  restart: unless-stopped
  read_only: true
  # The native libraries are unpacked here.
  tmpfs: ["/tmp:exec,mode=1777"]
  cap_drop: [ALL]
  mem_limit: 2g
  depends_on:
    keys: {condition: service_completed_successfully}

x-host: &host
  <<: *container
  command: start --config /setup/server.conf --data /data/db --join host1,host2,host3
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, curl, --silent, --fail, --cacert, /keys/ca.pem, "https://127.0.0.1:28017/health/ready"]
    interval: 5s
    start_period: 2m

services:
  keys:
    build: *image
    user: "0"
    # The volume config shows whether this project has data of the Compose file of 0.8.0.
    volumes: ["host-keys:/keys", ".:/setup:ro", "config:/previous:ro"]
    environment:
      OSTRAKA_ROOT_PASSWORD: ${OSTRAKA_ROOT_PASSWORD:?set the password of the user root}
    entrypoint: [sh, /setup/create-keys.sh, /keys]

  host1:
    <<: *host
    hostname: host1
    volumes: ["host-keys:/keys:ro", ".:/setup:ro", "host1:/data/db"]
    ports: ["127.0.0.1:27017:27017"]

  host2:
    <<: *host
    hostname: host2
    volumes: ["host-keys:/keys:ro", ".:/setup:ro", "host2:/data/db"]
    ports: ["127.0.0.1:27018:27017"]

  host3:
    <<: *host
    hostname: host3
    volumes: ["host-keys:/keys:ro", ".:/setup:ro", "host3:/data/db"]
    ports: ["127.0.0.1:27019:27017"]

  init:
    <<: *container
    init: true
    volumes: ["host-keys:/keys:ro", ".:/setup:ro"]
    entrypoint: [sh, /setup/create-cluster.sh]
    healthcheck:
      test: [CMD, test, -e, /tmp/created]
      interval: 2s
      start_period: 5m

volumes: {host-keys: {}, host1: {}, host2: {}, host3: {}, config: {}}
