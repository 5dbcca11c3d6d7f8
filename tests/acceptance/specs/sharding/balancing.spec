# The balancer's commands, zones, shards and primaries. The shards of the tests stay as they are.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.a", key: { k: 1 } } -> { ok: 1 }
  { shardCollection: "DB.h", key: { k: "hashed" } } -> { ok: 1 }
  { shardCollection: "DB.two", key: { k: 1, l: 1 } } -> { ok: 1 }

when { create: "plain" }
then { ok: 1 }

admin
  { balancerStatus: 1 } -> { mode: "full" }
  { balancerCollectionStatus: "DB.a" } -> { chunkSize: 1, balancerCompliant: true }
  { balancerCollectionStatus: "DB" } -> fails InvalidNamespace
  { balancerCollectionStatus: "DB.plain" } -> fails NamespaceNotSharded
  { configureCollectionBalancing: "DB.a", chunkSize: 2 } -> { ok: 1 }
  { balancerCollectionStatus: "DB.a" } -> { chunkSize: 2 }
  { configureCollectionBalancing: "DB.a", chunkSize: 0 } -> { ok: 1 }
  { balancerCollectionStatus: "DB.a" } -> { chunkSize: 1 }
  { configureCollectionBalancing: "DB.a", chunkSize: -1 } -> fails InvalidOptions
  { configureCollectionBalancing: "DB.a", chunkSize: 1025 } -> fails InvalidOptions
  { configureCollectionBalancing: "DB.a", enableAutoMerger: false } -> { ok: 1 }
  { configureCollectionBalancing: "DB.a", defragmentCollection: "yes" } -> fails TypeMismatch
  { configureCollectionBalancing: "DB.plain", chunkSize: 2 } -> fails NamespaceNotSharded

  { addShardToZone: "shard0", zone: "spec" } -> { ok: 1 }
  { addShardToZone: "shard0", zone: "spec" } -> { ok: 1 }
  { addShardToZone: "none", zone: "spec" } -> fails ShardNotFound
differs Errors of sharding commands
  { addShardToZone: "shard0" } -> fails IDLFailedToParse
  { updateZoneKeyRange: "DB.a", min: { k: 1 }, max: { k: 5 }, zone: "nobody" } -> fails ZoneNotFound
  { updateZoneKeyRange: "DB.a", min: { k: 1 }, max: { k: 5 }, zone: "spec" } -> { ok: 1 }
  { updateZoneKeyRange: "DB.a", min: { k: 1 }, max: { k: 5 }, zone: "spec" } -> { ok: 1 }
  { updateZoneKeyRange: "DB.a", min: { k: 4 }, max: { k: 6 }, zone: "spec" } -> fails RangeOverlapConflict
  { updateZoneKeyRange: "DB.a", min: { k: 6 }, max: { k: 6 }, zone: "spec" } -> fails FailedToParse
  { updateZoneKeyRange: "DB.a", min: { k: 8 }, max: { k: 7 }, zone: "spec" } -> fails FailedToParse
  { updateZoneKeyRange: "DB.a", min: { x: 6 }, max: { x: 7 }, zone: "spec" } -> fails ShardKeyNotFound
  { updateZoneKeyRange: "DB.h", min: { k: "a" }, max: { k: "b" }, zone: "spec" } -> fails InvalidOptions
  { updateZoneKeyRange: "DB.h", min: { k: NumberLong("1") }, max: { k: NumberLong("2") }, zone: "spec" } -> { ok: 1 }
  { updateZoneKeyRange: "DB.two", min: { k: 1 }, max: { k: 2 }, zone: "spec" } -> { ok: 1 }
  { updateZoneKeyRange: "DB.two", min: { l: 1 }, max: { l: 2 }, zone: "spec" } -> fails ShardKeyNotFound
  { updateZoneKeyRange: "DB.later", min: { k: 1 }, max: { k: 5 }, zone: "spec" } -> { ok: 1 }
  { removeShardFromZone: "shard0", zone: "spec" } -> fails ZoneStillInUse
  { removeShardFromZone: "shard0", zone: "other" } -> { ok: 1 }
  { removeShardFromZone: "none", zone: "spec" } -> fails ShardNotFound

when config { find: "tags", filter: { ns: "spec_sharding_balancing.two" }, projection: { _id: 0 } }
docs
  { ns: "spec_sharding_balancing.two", min: { k: 1, l: { $minKey: 1 } }, max: { k: 2, l: { $minKey: 1 } }, tag: "spec" }

admin
  { updateZoneKeyRange: "DB.a", min: { k: 1 }, max: { k: 5 }, zone: null } -> { ok: 1 }
  { updateZoneKeyRange: "DB.h", min: { k: NumberLong("1") }, max: { k: NumberLong("2") }, zone: null } -> { ok: 1 }
  { updateZoneKeyRange: "DB.two", min: { k: 1 }, max: { k: 2 }, zone: null } -> { ok: 1 }
  { updateZoneKeyRange: "DB.later", min: { k: 1 }, max: { k: 5 }, zone: null } -> { ok: 1 }
  { removeShardFromZone: "shard0", zone: "spec" } -> { ok: 1 }

  { movePrimary: "DB", to: "shard0" } -> { ok: 1 }
  { movePrimary: "DB", to: "none" } -> fails ShardNotFound
  { movePrimary: "DB" } -> fails IDLFailedToParse
  { movePrimary: "config", to: "shard0" } -> fails InvalidOptions
  { movePrimary: "admin", to: "shard0" } -> fails InvalidOptions
  { movePrimary: "a.b", to: "shard0" } -> fails InvalidNamespace
  { moveprimary: "DB", to: "shard1" } -> { ok: 1 }

  { removeShard: "none" } -> fails ShardNotFound
differs Errors of sharding commands
  { addShard: 1 } -> fails TypeMismatch
  { addShard: "set/127.0.0.1:1", maxSize: 1 } -> fails InvalidOptions
  { listShards: 1 } -> { ok: 1 }
  { isdbgrid: 1 } -> { isdbgrid: 1 }
  { getShardMap: 1 } -> { ok: 1 }
differs Errors of sharding commands
  { getShardVersion: "DB.plain" } -> fails NamespaceNotSharded
  { getShardVersion: "DB.none" } -> fails NamespaceNotFound
  { getShardVersion: "DB.a" } -> { ok: 1 }
  { getShardVersion: "DB" } -> { primaryShard: "shard1" }
  { flushRouterConfig: 1 } -> { flushed: true }
  { flushRouterConfig: true } -> { flushed: true }
  { flushRouterConfig: "DB" } -> { flushed: true }
  { flushRouterConfig: "DB.a" } -> { flushed: true }
  { shardingState: 1 } -> fails CommandNotFound
  { getDatabaseVersion: "DB" } -> { ok: 1 }
