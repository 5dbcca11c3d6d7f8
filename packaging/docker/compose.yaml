# A router, a config server and two shards, with TLS, a member key and the user root.
name: ostraka

x-server: &server
  build: &image {context: ../../dist, dockerfile: ../packaging/docker/Dockerfile}
  restart: unless-stopped
  read_only: true
  # The native libraries are unpacked here.
  tmpfs: ["/tmp:exec,mode=1777"]
  cap_drop: [ALL]
  mem_limit: 2g
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, curl, --silent, --fail, --cacert, /keys/ca.pem, "https://127.0.0.1:28017/health/ready"]
    interval: 5s
    start_period: 2m
  depends_on:
    keys: {condition: service_completed_successfully}

services:
  keys:
    build: *image
    user: "0"
    volumes: ["keys:/keys", ".:/setup:ro"]
    environment:
      OSTRAKA_ROOT_PASSWORD: ${OSTRAKA_ROOT_PASSWORD:?set the password of the user root}
    entrypoint: [sh, /setup/create-keys.sh, /keys]

  config:
    <<: *server
    hostname: config
    volumes: ["keys:/keys:ro", ".:/setup:ro", "config:/data/db"]
    command: >-
      mongod --config /setup/server.conf --rootPasswordFile /keys/root-password
      --configsvr --replSet config --peers config:27017

  shard0:
    <<: *server
    hostname: shard0
    volumes: ["keys:/keys:ro", ".:/setup:ro", "shard0:/data/db"]
    command: >-
      mongod --config /setup/server.conf --rootPasswordFile /keys/root-password
      --shardsvr --replSet shard0 --peers shard0:27017 --registerWith config/config:27017

  shard1:
    <<: *server
    hostname: shard1
    volumes: ["keys:/keys:ro", ".:/setup:ro", "shard1:/data/db"]
    command: >-
      mongod --config /setup/server.conf --rootPasswordFile /keys/root-password
      --shardsvr --replSet shard1 --peers shard1:27017 --registerWith config/config:27017

  router:
    <<: *server
    hostname: router
    volumes: ["keys:/keys:ro", ".:/setup:ro", "router:/data/db"]
    # /tmp is in memory.
    environment: {OSTRAKA_SPILL_DIR: /data/db}
    ports: ["127.0.0.1:27017:27017"]
    command: mongos --config /setup/server.conf --configdb config/config:27017

volumes: {keys: {}, config: {}, shard0: {}, shard1: {}, router: {}}
