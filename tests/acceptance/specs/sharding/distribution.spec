# Hashes, and the chunks a collection begins with.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard1" } -> { ok: 1 }

given things
  { _id: 1 }

values
  { $toHashedIndexKey: 42 } -> { $numberLong: "-944302157085130861" }
  { $toHashedIndexKey: 0 } -> { $numberLong: "4854801880128277513" }
  { $toHashedIndexKey: 1 } -> { $numberLong: "5902408780260971510" }
  { $toHashedIndexKey: 1.99999 } -> { $numberLong: "5902408780260971510" }
  { $toHashedIndexKey: { $numberDecimal: "1" } } -> { $numberLong: "5902408780260971510" }
  { $toHashedIndexKey: { $numberDouble: "NaN" } } -> { $numberLong: "4854801880128277513" }
  { $toHashedIndexKey: null } -> { $numberLong: "2338878944348059895" }
  { $toHashedIndexKey: "a" } -> { $numberLong: "2780795045148116090" }

admin
  { shardCollection: "DB.hashed", key: { k: "hashed" } } -> { ok: 1 }
  { shardCollection: "DB.first", key: { k: "hashed", l: 1 } } -> { ok: 1 }
  { shardCollection: "DB.second", key: { l: 1, k: "hashed" } } -> { ok: 1 }
  { shardCollection: "DB.ranged", key: { k: 1 } } -> { ok: 1 }
  { shardCollection: "DB.many", key: { k: "hashed" }, numInitialChunks: 7 } -> { ok: 1 }

differs numInitialChunks
when config { aggregate: "collections", cursor: {}, pipeline: [{ $match: { _id: /^spec_sharding_distribution/ } }, { $lookup: { from: "chunks", localField: "uuid", foreignField: "uuid", as: "c" } }, { $project: { chunks: { $size: "$c" }, shards: { $size: { $setUnion: "$c.shard" } } } }, { $sort: { _id: 1 } }] }
docs
  { _id: "spec_sharding_distribution.first", chunks: 3, shards: 3 }
  { _id: "spec_sharding_distribution.hashed", chunks: 3, shards: 3 }
  { _id: "spec_sharding_distribution.many", chunks: 7, shards: 3 }
  { _id: "spec_sharding_distribution.ranged", chunks: 1, shards: 1 }
  { _id: "spec_sharding_distribution.second", chunks: 1, shards: 1 }
  { _id: "spec_sharding_distribution.things", chunks: 3, shards: 3 }

# One that holds something begins with one chunk, where it is.
when { insert: "filled", documents: [{ k: 1 }, { k: 2 }, { k: 3 }] }
then { n: 3 }
when { createIndexes: "filled", indexes: [{ key: { k: "hashed" }, name: "h" }] }
then { ok: 1 }
when admin { shardCollection: "spec_sharding_distribution.filled", key: { k: "hashed" } }
then { ok: 1 }
when config { aggregate: "collections", cursor: {}, pipeline: [{ $match: { _id: "spec_sharding_distribution.filled" } }, { $lookup: { from: "chunks", localField: "uuid", foreignField: "uuid", as: "c" } }, { $project: { _id: 0, "c.min": 1, "c.max": 1, "c.shard": 1 } }] }
docs
  { c: [{ min: { k: { $minKey: 1 } }, max: { k: { $maxKey: 1 } }, shard: "shard1" }] }
