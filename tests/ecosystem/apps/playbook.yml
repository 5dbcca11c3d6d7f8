# The router listens on the port "base", followed by the config server and three shard members.
- hosts: localhost
  gather_facts: false
  collections: [community.mongodb]
  tags: configure
  tasks:
    - wait_for: { port: "{{ base + item }}" }
      loop: [1, 2, 3, 4]
    - mongodb_replicaset:
        login_port: "{{ base + 1 }}"
        replica_set: config
        members: ["localhost:{{ base + 1 }}"]
        validate: false
    - mongodb_replicaset:
        login_port: "{{ base + 2 }}"
        replica_set: shard0
        members: ["localhost:{{ base + 2 }}", "localhost:{{ base + 3 }}", "localhost:{{ base + 4 }}"]
    - mongodb_status: { login_port: "{{ base + 2 }}", replica_set: shard0, poll: 60, interval: 1 }
    - mongodb_shard: { login_port: "{{ base }}", shard: "shard0/localhost:{{ base + 2 }}" }
    - mongodb_shard_tag: { login_port: "{{ base }}", shard: shard0, name: EU }
    - mongodb_shard_zone:
        login_port: "{{ base }}"
        name: EU
        namespace: shop.orders
        ranges: [[{ region: a }, { region: f }]]
    - mongodb_balancer: { login_port: "{{ base }}", state: stopped, chunksize: 32 }
    - mongodb_role:
        login_port: "{{ base }}"
        database: shop
        name: reader
        privileges: [{ resource: { db: shop, collection: orders }, actions: [find] }]
    - mongodb_user:
        login_port: "{{ base }}"
        database: shop
        name: app
        password: secret
        roles: reader
        update_password: on_create
    - mongodb_index:
        login_port: "{{ base }}"
        indexes: [{ database: shop, collection: orders, keys: { total: 1 }, options: { name: total }, state: present }]
    - mongodb_schema: { login_port: "{{ base }}", db: shop, collection: orders, required: [total] }
    - mongodb_parameter: { login_port: "{{ base + 2 }}", param: rangeDeleterBatchDelayMS, value: "50", param_type: int }

- hosts: localhost
  gather_facts: false
  collections: [community.mongodb]
  tags: operate
  tasks:
    - mongodb_info: { login_port: "{{ base }}" }
    - mongodb_stepdown: { login_port: "{{ base + 2 }}", poll: 60, interval: 1 }
    - mongodb_status: { login_port: "{{ base + 2 }}", replica_set: shard0, poll: 60, interval: 1 }
    - mongodb_oplog: { login_port: "{{ base + 2 }}", oplog_size_mb: 2000 }
    - mongodb_maintenance: { login_port: "{{ base + 2 }}", maintenance: true }
    - mongodb_shutdown: { login_port: "{{ base + 3 }}", force: true }
