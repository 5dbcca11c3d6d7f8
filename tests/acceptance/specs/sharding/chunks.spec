# Chunks by hand: split, move, merge, jumbo flags.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { enableSharding: "DB", primaryShard: "shard1" } -> fails NamespaceExists
  { shardCollection: "DB.a", key: { k: 1 } } -> { ok: 1 }

when { create: "plain" }
then { ok: 1 }
when { insert: "a", documents: [{ k: 1 }, { k: 2 }, { k: 3 }, { k: 4 }, { k: 25 }] }
then { n: 5 }
when { split: "spec_sharding_chunks.a", middle: { k: 5 } }
fails Unauthorized

admin
  { split: "DB.a", middle: { k: 10 } } -> { ok: 1 }
differs Errors of sharding commands
  { split: "DB.a", middle: { k: 10 } } -> fails CannotSplit
differs Errors of sharding commands
  { split: "DB.a", middle: { x: 10 } } -> fails BadValue
differs Errors of sharding commands
  { split: "DB.a", middle: {} } -> fails BadValue
differs Errors of sharding commands
  { split: "DB.a" } -> fails BadValue
differs Errors of sharding commands
  { split: "DB.a", middle: { k: 5 }, find: { k: 5 } } -> fails BadValue
differs Errors of sharding commands
  { split: "DB.a", find: { x: 1 } } -> fails BadValue
  { split: "DB.a", find: { k: 1 } } -> { ok: 1 }
  { split: "DB.a", find: { k: 25 } } -> fails CannotSplit
differs Errors of sharding commands
  { split: "DB.a", bounds: [{ k: 1 }] } -> fails BadValue
differs Errors of sharding commands
  { split: "DB.a", bounds: [{ k: 10 }, { k: 11 }] } -> fails BadValue
  { split: "DB.a", bounds: [{ k: 10 }, { k: { $maxKey: 1 } }] } -> fails CannotSplit
  { split: "DB.plain", middle: { k: 5 } } -> fails NamespaceNotSharded
  { split: "DB.none", middle: { k: 5 } } -> fails NamespaceNotSharded
  { split: "nodot", middle: { k: 5 } } -> fails InvalidNamespace

  { moveChunk: "DB.a", find: { k: 25 }, to: "shard1", _waitForDelete: true } -> { ok: 1 }
  { movechunk: "DB.a", find: { k: 25 }, to: "shard1" } -> { ok: 1 }
  { moveChunk: "DB.a", find: { k: 25 }, to: 7 } -> fails TypeMismatch
  { moveChunk: "DB.a", find: { k: 25 } } -> fails IDLFailedToParse
  { moveChunk: "DB.a", find: { k: 25 }, to: "none" } -> fails ShardNotFound
  { moveChunk: "DB.a", find: { x: 25 }, to: "shard2" } -> fails Location656450
  { moveChunk: "DB.a", to: "shard2" } -> fails InvalidOptions
  { moveChunk: "DB.a", find: { k: 25 }, bounds: [{ k: 10 }, { k: { $maxKey: 1 } }], to: "shard2" } -> fails InvalidOptions
differs Errors of sharding commands
  { moveChunk: "DB.a", bounds: [{ k: 10 }, { k: 11 }], to: "shard2" } -> fails BadValue
  { moveChunk: "DB.a", bounds: [{ k: 10 }, { k: { $maxKey: 1 } }], to: "shard2", secondaryThrottle: true, writeConcern: { w: "majority" }, _waitForDelete: true, forceJumbo: true, maxChunkSizeBytes: 1048576 } -> { ok: 1 }
  { moveChunk: "DB.plain", find: { k: 25 }, to: "shard2" } -> fails NamespaceNotSharded
  { setAllowMigrations: "DB.a", allowMigrations: false } -> { ok: 1 }
  { moveChunk: "DB.a", find: { k: 25 }, to: "shard1" } -> fails ConflictingOperationInProgress
  { setAllowMigrations: "DB.a", allowMigrations: true } -> { ok: 1 }
  { setAllowMigrations: "DB.plain", allowMigrations: true } -> fails NamespaceNotSharded

  { moveRange: "DB.a", min: { k: 20 }, max: { k: 30 }, toShard: "shard1" } -> { ok: 1 }
  { moveRange: "DB.a", min: { k: 20 }, max: { k: 30 }, toShard: "none" } -> fails ShardNotFound
  { moveRange: "DB.a", toShard: "shard1" } -> fails InvalidOptions
  { moveRange: "DB.a", min: { k: 20 }, max: { k: 30 } } -> fails IDLFailedToParse
differs Errors of sharding commands
  { moveRange: "DB.plain", min: { k: 20 }, max: { k: 30 }, toShard: "shard1" } -> fails NamespaceNotSharded

  { mergeChunks: "DB.a", bounds: [{ k: { $minKey: 1 } }, { k: 10 }] } -> { ok: 1 }
  { mergeChunks: "DB.a", bounds: [{ k: { $minKey: 1 } }, { k: 10 }] } -> { ok: 1 }
differs Errors of sharding commands
  { mergeChunks: "DB.a", bounds: [{ k: 1 }, { k: 10 }] } -> fails BadValue
differs Errors of sharding commands
  { mergeChunks: "DB.a", bounds: [{ k: { $minKey: 1 } }, { k: 30 }] } -> fails BadValue
differs Errors of sharding commands
  { mergeChunks: "DB.a" } -> fails BadValue
  { mergeChunks: "DB.plain", bounds: [{ k: { $minKey: 1 } }, { k: 10 }] } -> fails NamespaceNotSharded
  { mergeAllChunksOnShard: "DB.a", shard: "shard2" } -> { ok: 1 }
  { mergeAllChunksOnShard: "DB.a", shard: "shard2", maxNumberOfChunksToMerge: 2, maxTimeProcessingChunksMS: 1000 } -> { ok: 1 }
differs Errors of sharding commands
  { mergeAllChunksOnShard: "DB.a", shard: "shard2", maxNumberOfChunksToMerge: 1 } -> fails BadValue
  { mergeAllChunksOnShard: "DB.a", shard: "none" } -> fails ShardNotFound
differs Errors of sharding commands
  { mergeAllChunksOnShard: "DB.plain", shard: "shard2" } -> fails NamespaceNotSharded

  { clearJumboFlag: "DB.a", find: { k: 1 } } -> { ok: 1 }
  { clearJumboFlag: "DB.a" } -> fails InvalidOptions
  { clearJumboFlag: "DB.a", find: { k: 1 }, bounds: [{ k: 20 }, { k: 30 }] } -> fails InvalidOptions
  { clearJumboFlag: "DB.a", find: { x: 1 } } -> fails Location51260
  { clearJumboFlag: "DB.a", bounds: [{ k: 20 }, { k: 29 }] } -> fails Location51261
  { clearJumboFlag: "DB.a", bounds: [{ k: 20 }, { k: 30 }] } -> { ok: 1 }
  { clearJumboFlag: "DB.plain", find: { k: 1 } } -> fails NamespaceNotSharded

  { dataSize: "DB.a", keyPattern: { k: 1 }, min: { k: 1 }, max: { k: 4 } } -> { numObjects: 3 }
  { splitVector: "DB.a", keyPattern: { k: 1 }, min: { k: { $minKey: 1 } }, max: { k: { $maxKey: 1 } }, force: true } -> fails IllegalOperation
  { splitChunk: "DB.a" } -> fails CommandNotFound

when { insert: "unsplit", documents: [{ _id: 1 }, { _id: 2 }, { _id: 3 }, { _id: 4 }] }
then { n: 4 }
when { splitVector: "spec_sharding_chunks.unsplit", keyPattern: { _id: 1 }, force: true }
then { splitKeys: [{ _id: 3 }] }
when { splitVector: "spec_sharding_chunks.absent", keyPattern: { _id: 1 }, force: true }
fails NamespaceNotFound
