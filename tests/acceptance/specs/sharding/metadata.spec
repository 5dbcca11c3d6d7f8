# What operators' tools read from the admin and config databases.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.c", key: { k: 1 } } -> { ok: 1 }
  { split: "DB.c", middle: { k: 10 } } -> { ok: 1 }
  { moveChunk: "DB.c", find: { k: 10 }, to: "shard1" } -> { ok: 1 }

when config { find: "changelog", filter: { ns: "DB.c", what: { $in: ["shardCollection.start", "shardCollection.end", "split", "moveChunk.start", "moveChunk.commit", "moveChunk.to"] } }, sort: { what: 1 }, projection: { _id: 0, what: 1, shard: 1 } }
docs
  { shard: "shard0", what: "moveChunk.commit" }
  { shard: "shard0", what: "moveChunk.start" }
  { shard: "shard1", what: "moveChunk.to" }
  { shard: "shard0", what: "shardCollection.end" }
  { shard: "shard0", what: "shardCollection.start" }
  { shard: "config", what: "split" }

when config { listIndexes: "chunks" }
docs
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { uuid: 1, min: 1 }, name: "uuid_1_min_1", unique: true }
  { v: 2, key: { uuid: 1, shard: 1, min: 1 }, name: "uuid_1_shard_1_min_1", unique: true }
  { v: 2, key: { uuid: 1, lastmod: 1 }, name: "uuid_1_lastmod_1", unique: true }
  { v: 2, key: { uuid: 1, shard: 1, onCurrentShardSince: 1 }, name: "uuid_1_shard_1_onCurrentShardSince_1" }
when config { count: "chunks", query: { shard: "none" }, hint: { uuid: 1, min: 1 } }
then { n: 0 }
when config { find: "shards", filter: { _id: "shard0" }, hint: "host_1", projection: { _id: 1 } }
docs
  { _id: "shard0" }
when config { find: "chunks", hint: { min: 1 } }
fails BadValue

when config { collStats: "chunks" }
then { ns: "config.chunks", sharded: false, primary: "config", nchunks: 1 }
when config { aggregate: "chunks", pipeline: [{ $collStats: { count: {} } }, { $project: { shard: 1 } }], cursor: {} }
docs
  { shard: "config" }
when config { aggregate: "version", pipeline: [{ $indexStats: {} }, { $project: { shard: 1 } }], cursor: {} }
docs
  { shard: "config" }

# Older commands ignore options of their siblings.
admin
  { shardCollection: "DB.c", key: { k: 1 }, background: true } -> { ok: 1 }
  { moveRange: "DB.c", min: { k: 10 }, toShard: "shard1", _waitForDelete: true, _secondaryThrottle: true } -> { ok: 1 }
  { configureCollectionBalancing: "DB.c", enableAutoSplitter: false } -> { ok: 1 }
