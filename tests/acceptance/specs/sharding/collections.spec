# Sharding a collection and changing its key: fields, replies and refusals.
shapes cluster

when { shardCollection: "any.thing", key: { k: 1 } }
fails Unauthorized
when { moveCollection: "any.thing", toShard: "shard0" }
fails Unauthorized

admin
  { enableSharding: "DB" } -> { ok: 1 }
  { enableSharding: "DB" } -> { ok: 1 }
  { enablesharding: "DB" } -> { ok: 1 }
  { enableSharding: "config" } -> { ok: 1 }
  { enableSharding: "SPEC_sharding_collections" } -> fails DatabaseDifferCase
  { enableSharding: "admin" } -> fails InvalidOptions
  { enableSharding: "local" } -> fails InvalidOptions
  { enableSharding: "a.b" } -> fails InvalidNamespace
  { enableSharding: "" } -> fails InvalidNamespace
  { enableSharding: 1 } -> fails TypeMismatch
  { enableSharding: "other_DB", primaryShard: "none" } -> fails ShardNotFound
differs Options that cannot take effect
  { enableSharding: "DB", surprise: 1 } -> fails IDLUnknownField

  { shardCollection: "DB.a", key: { k: 1 } } -> { collectionsharded: "DB.a", ok: 1 }
  { shardCollection: "DB.a", key: { k: 1 } } -> { collectionsharded: "DB.a", ok: 1 }
  { shardcollection: "DB.a", key: { k: 1 }, unique: false } -> { collectionsharded: "DB.a" }
  { shardCollection: "DB.a", key: { k: 1 }, unique: true } -> fails AlreadyInitialized
  { shardCollection: "DB.a", key: { x: 1 } } -> fails AlreadyInitialized
  { shardCollection: "DB.a", key: { k: "hashed" } } -> fails AlreadyInitialized
  { shardCollection: "nodot", key: { k: 1 } } -> fails InvalidNamespace
  { shardCollection: "DB.", key: { k: 1 } } -> fails InvalidNamespace
  { shardCollection: "DB.nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn", key: { k: 1 } } -> fails InvalidNamespace
differs Errors of sharding commands
  { shardCollection: 5, key: { k: 1 } } -> fails TypeMismatch
  { shardCollection: "DB.b" } -> fails IDLFailedToParse
  { shardCollection: "DB.b", key: 1 } -> fails TypeMismatch
differs Options that cannot take effect
  { shardCollection: "DB.unknownOption", key: { k: 1 }, surprise: 1 } -> fails IDLUnknownField
  { shardCollection: "DB.b", key: { k: 1 }, unique: "yes" } -> fails TypeMismatch
  { shardCollection: "admin.b", key: { k: 1 } } -> fails IllegalOperation
  { shardCollection: "config.b", key: { k: 1 } } -> fails IllegalOperation
  { shardCollection: "local.b", key: { k: 1 } } -> fails InvalidOptions
  { shardCollection: "DB.system.b", key: { k: 1 } } -> fails IllegalOperation
  { shardCollection: "DB.b", key: { k: "hashed" }, unique: true } -> fails InvalidOptions
  { shardCollection: "DB.b", key: { k: 1 }, implicitlyCreateIndex: false } -> fails Location6373200
  { shardCollection: "DB.b", key: { k: 1 }, collation: { locale: "en" } } -> fails BadValue
  { shardCollection: "DB.b", key: { k: 1 }, collation: { locale: "simple" } } -> { collectionsharded: "DB.b" }
  { shardCollection: "DB.c", key: { k: "hashed" }, numInitialChunks: 4 } -> { collectionsharded: "DB.c" }
differs numInitialChunks
  { shardCollection: "DB.c2", key: { k: "hashed" }, numInitialChunks: -1 } -> fails InvalidOptions
  { shardCollection: "DB.u", key: { k: 1, l: 1 }, unique: true } -> { collectionsharded: "DB.u" }
  { shardCollection: "DB.v", key: { k: 1 }, unique: true, enforceUniquenessCheck: false } -> { collectionsharded: "DB.v" }
differs Errors of sharding commands
  { shardCollection: "DB.p", key: { k: 1 }, presplitHashedZones: true } -> fails InvalidOptions
differs Errors of sharding commands
  { shardCollection: "DB.p", key: { k: "hashed" }, presplitHashedZones: true } -> fails InvalidOptions

  { refineCollectionShardKey: "DB.a", key: { k: 1 } } -> { ok: 1 }
  { refineCollectionShardKey: "DB.a" } -> fails IDLFailedToParse
  { refineCollectionShardKey: "DB.a", key: 1 } -> fails TypeMismatch
  { refineCollectionShardKey: "DB.a", key: {} } -> fails BadValue
  { refineCollectionShardKey: "DB.a", key: { k: -1 } } -> fails BadValue
  { refineCollectionShardKey: "DB.a", key: { x: 1, k: 1 } } -> fails InvalidOptions
  { refineCollectionShardKey: "DB.a", key: { k: 1, x: 1 } } -> fails InvalidOptions
  { refineCollectionShardKey: "DB.none", key: { k: 1 } } -> fails NamespaceNotFound
differs Errors of sharding commands
  { refineCollectionShardKey: "nodot", key: { k: 1 } } -> fails InvalidNamespace

when { createIndexes: "a", indexes: [{ key: { k: 1, x: 1 }, name: "sparse", sparse: true }] }
then { ok: 1 }
when admin { refineCollectionShardKey: "spec_sharding_collections.a", key: { k: 1, x: 1 } }
fails InvalidOptions
when { createIndexes: "a", indexes: [{ key: { k: 1, x: 1, y: 1 }, name: "good" }] }
then { ok: 1 }
when { create: "plain" }
then { ok: 1 }
when { create: "view", viewOn: "plain", pipeline: [] }
then { ok: 1 }
when { create: "capped", capped: true, size: 4096 }
then { ok: 1 }
when { create: "collated", collation: { locale: "en" } }
then { ok: 1 }

admin
  { refineCollectionShardKey: "DB.a", key: { k: 1, x: 1 } } -> { ok: 1 }
  { refineCollectionShardKey: "DB.plain", key: { k: 1 } } -> fails NamespaceNotSharded
  { shardCollection: "DB.view", key: { k: 1 } } -> fails CommandNotSupportedOnView
  { shardCollection: "DB.capped", key: { k: 1 } } -> fails InvalidOptions
  { shardCollection: "DB.collated", key: { k: 1 } } -> fails BadValue
  { shardCollection: "DB.collated", key: { k: 1 }, collation: { locale: "simple" } } -> { collectionsharded: "DB.collated" }

  { reshardCollection: "DB.a" } -> fails IDLFailedToParse
  { reshardCollection: "DB.none", key: { x: 1 } } -> fails NamespaceNotFound
differs Errors of sharding commands
  { reshardCollection: "DB.plain", key: { x: 1 } } -> fails NamespaceNotSharded
  { reshardCollection: "DB.a", key: { x: 1 }, unique: true } -> fails BadValue
  { reshardCollection: "DB.a", key: { x: 1 }, collation: { locale: "en" } } -> fails BadValue
differs Errors of sharding commands
  { reshardCollection: "DB.a", key: { x: 1 }, zones: [{ min: { x: 1 }, max: { x: 2 }, zone: "nobody" }] } -> fails CannotCreateChunkDistribution
  { reshardCollection: "DB.a", key: { k: 1, x: 1 } } -> { ok: 1 }
  { commitReshardCollection: "DB.a" } -> fails NoSuchReshardCollection
  { abortReshardCollection: "DB.a" } -> fails NoSuchReshardCollection
  { cleanupReshardCollection: "DB.a" } -> { ok: 1 }

  { moveCollection: "DB.plain" } -> fails IDLFailedToParse
  { moveCollection: "DB.plain", toShard: "none" } -> fails ShardNotFound
  { moveCollection: "DB.a", toShard: "shard0" } -> fails NamespaceNotFound
  { moveCollection: "DB.none", toShard: "shard0" } -> fails NamespaceNotFound
  { moveCollection: "config.settings", toShard: "shard0" } -> fails IllegalOperation
  { abortMoveCollection: "DB.plain" } -> fails NoSuchReshardCollection
  { unshardCollection: "DB.plain" } -> { ok: 1 }
  { unshardCollection: "DB.none" } -> fails NamespaceNotFound
  { unshardCollection: "DB.a", toShard: "none" } -> fails ShardNotFound
  { abortUnshardCollection: "DB.a" } -> fails NoSuchReshardCollection
  { untrackUnshardedCollection: "DB.none" } -> { ok: 1 }
differs Errors of sharding commands
  { untrackUnshardedCollection: "DB.a" } -> fails IllegalOperation
  { noSuchCommand: 1 } -> fails CommandNotFound

# A collection with documents needs an index for the key; one that is unique must begin with it.
when { insert: "filled", documents: [{ _id: 1, k: 1 }] }
then { n: 1 }
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 } }
fails InvalidOptions
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: "hashed" }, presplitHashedZones: true }
fails InvalidOptions
when { createIndexes: "filled", indexes: [{ key: { k: 1 }, name: "partial", partialFilterExpression: { k: 1 } }] }
then { ok: 1 }
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 } }
fails InvalidOptions
when { createIndexes: "filled", indexes: [{ key: { k: -1 }, name: "down" }, { key: { k: 1, u: 1 }, name: "hidden", hidden: true }] }
then { ok: 1 }
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 } }
fails InvalidOptions
when { createIndexes: "filled", indexes: [{ key: { k: 1, v: 1 }, name: "good" }, { key: { u: 1 }, name: "unique", unique: true }] }
then { ok: 1 }
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 } }
fails InvalidOptions
when { dropIndexes: "filled", index: "unique" }
then { ok: 1 }
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 }, unique: true }
fails InvalidOptions
when admin { shardCollection: "spec_sharding_collections.filled", key: { k: 1 } }
then { collectionsharded: "spec_sharding_collections.filled" }

# The last index for the key stays and is seen; a unique one must begin with the key.
when { dropIndexes: "filled", index: "good" }
fails CannotDropShardKeyIndex
differs Errors of sharding commands
when { collMod: "filled", index: { name: "good", hidden: true } }
fails CannotDropShardKeyIndex
when { createIndexes: "filled", indexes: [{ key: { u: 1 }, name: "unique", unique: true }] }
fails CannotCreateIndex
when { createIndexes: "filled", indexes: [{ key: { k: 1, u: 1 }, name: "unique", unique: true }] }
then { ok: 1 }
when { dropIndexes: "filled", index: "*" }
then { ok: 1 }
differs dropIndexes of all indexes
when { listIndexes: "filled" }
docs any order
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { k: 1, v: 1 }, name: "good" }
  { v: 2, key: { k: 1, u: 1 }, name: "unique", unique: true }
