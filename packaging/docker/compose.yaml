# A router, a config server and two shards, with TLS, a member key and the user root.
name: ostraka

x-server: &server
  build: {context: ../../dist, dockerfile: ../packaging/docker/Dockerfile, target: server}
  restart: unless-stopped
  read_only: true
  # The native libraries are unpacked here.
  tmpfs: ["/tmp:exec,mode=1777"]
  cap_drop: [ALL]
  mem_limit: 2g
  stop_grace_period: 30s
  depends_on:
    keys: {condition: service_completed_successfully}

# Each setup step shares a server's network, to create its first user through the localhost exception.
x-setup: &setup
  build: &setup-image {context: ../../dist, dockerfile: ../packaging/docker/Dockerfile, target: setup}
  volumes: ["keys:/keys:ro", ".:/setup:ro"]
  environment:
    OSTRAKA_ROOT_PASSWORD: ${OSTRAKA_ROOT_PASSWORD:?set the password of the user root}
  command: mongosh --nodb --quiet /setup/initialize.js

services:
  keys:
    build: *setup-image
    volumes: ["keys:/keys", ".:/setup:ro"]
    command: sh /setup/create-keys.sh /keys

  config:
    <<: *server
    hostname: config
    volumes: ["keys:/keys:ro", ".:/setup:ro", "config:/data/db"]
    command: mongod --config /setup/server.conf --configsvr --replSet config
  config-setup:
    <<: *setup
    network_mode: service:config

  shard0:
    <<: *server
    hostname: shard0
    volumes: ["keys:/keys:ro", ".:/setup:ro", "shard0:/data/db"]
    command: mongod --config /setup/server.conf --shardsvr --replSet shard0
  shard0-setup:
    <<: *setup
    network_mode: service:shard0

  shard1:
    <<: *server
    hostname: shard1
    volumes: ["keys:/keys:ro", ".:/setup:ro", "shard1:/data/db"]
    command: mongod --config /setup/server.conf --shardsvr --replSet shard1
  shard1-setup:
    <<: *setup
    network_mode: service:shard1

  router:
    <<: *server
    hostname: router
    volumes: ["keys:/keys:ro", ".:/setup:ro", "router:/data/db"]
    # /tmp is in memory.
    environment: {OSTRAKA_SPILL_DIR: /data/db}
    ports: ["127.0.0.1:27017:27017"]
    command: mongos --config /setup/server.conf --configdb config/config:27017
  router-setup:
    <<: *setup
    network_mode: service:router
    depends_on:
      config-setup: {condition: service_completed_successfully}
      shard0-setup: {condition: service_completed_successfully}
      shard1-setup: {condition: service_completed_successfully}

volumes: {keys: {}, config: {}, shard0: {}, shard1: {}, router: {}}
