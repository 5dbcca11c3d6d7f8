# What a shard key may be, and what documents may hold in it.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.bad", key: {} } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: -1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: 0 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: 2 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: "text" } } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: "2d" } } -> fails BadValue
  { shardCollection: "DB.bad", key: { k: "2dsphere" } } -> fails BadValue
  { shardCollection: "DB.bad", key: { "$**": 1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { "a..b": 1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { "a.$b": 1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { a: { b: 1 } } } -> fails BadValue
  { shardCollection: "DB.bad", key: { a: "hashed", b: "hashed" } } -> fails BadValue
  { shardCollection: "DB.a", key: { k: 1 } } -> { ok: 1 }
  { split: "DB.a", middle: { k: 10 } } -> { ok: 1 }
  { moveChunk: "DB.a", find: { k: 10 }, to: "shard1" } -> { ok: 1 }
  { shardCollection: "DB.deep", key: { "a.b": 1.0, c: NumberLong("1") } } -> { ok: 1 }
  { shardCollection: "DB.hash", key: { k: "hashed" } } -> { ok: 1 }
  { shardCollection: "DB.id", key: { _id: 1, k: 1 } } -> { ok: 1 }
  { shardCollection: "DB.late", key: { k: 1 }, unique: true } -> { ok: 1 }

# An array is no key, nor does one hold it.
when { insert: "a", documents: [{ _id: 1, k: [1] }] }
fails ShardKeyNotFound
when { insert: "deep", documents: [{ _id: 1, a: [{ b: 1 }], c: 1 }] }
fails ShardKeyNotFound
when { insert: "hash", documents: [{ _id: 1, k: [1] }] }
fails ShardKeyNotFound
when { insert: "deep", documents: [{ _id: 1, a: { b: 1 }, c: 1 }, { _id: 2, a: 5 }, { _id: 3 }] }
then { n: 3 }
when { insert: "late", documents: [{ _id: 1, k: 1 }, { _id: 2, k: 1 }] }
fails DuplicateKey

# Who lacks the field lies where null lies; NaN lies below all numbers.
when { insert: "a", documents: [{ _id: 1 }, { _id: 2, k: null }, { _id: 3, k: 3 }, { _id: 4, k: 40 }, { _id: 5, k: { $numberDouble: "NaN" } }, { _id: 6, k: { x: [1] } }] }
then { n: 6 }
when { find: "a", filter: { k: null }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
when { find: "a", filter: { k: { $exists: false } }, projection: { _id: 1 } }
docs
  { _id: 1 }
when { find: "a", filter: { k: { $lte: 3 } }, projection: { _id: 1 } }
docs
  { _id: 3 }
when { find: "a", sort: { k: 1 }, projection: { _id: 1 }, filter: { _id: { $gt: 1 } } }
docs
  { _id: 2 }
  { _id: 5 }
  { _id: 3 }
  { _id: 4 }
  { _id: 6 }
when { insert: "hash", documents: [{ _id: 1, k: 1 }, { _id: 2, k: 1.999 }, { _id: 3, k: { $numberDecimal: "1.5" } }, { _id: 4 }, { _id: 5, k: null }] }
then { n: 5 }
when { find: "hash", filter: { k: 1.999 }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { find: "hash", filter: { k: null }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 4 }
  { _id: 5 }

# Values of the key change one at a time; that of _id never does.
differs Shard key values
when { update: "a", updates: [{ q: {}, u: { $set: { k: 5 } }, multi: true }] }
fails InvalidOptions
differs Shard key values
when { update: "a", updates: [{ q: { k: 3 }, u: { $set: { k: [5] } } }] }
fails ShardKeyNotFound
when { update: "id", updates: [{ q: { _id: 1 }, u: { $set: { k: 5 } }, upsert: true }] }
then { n: 1 }
when { update: "id", updates: [{ q: { _id: 1 }, u: { $set: { _id: 2 } } }] }
fails ImmutableField
differs Shard key values
when { update: "a", updates: [{ q: { _id: 3 }, u: { y: 1 } }] }
then { n: 1, nModified: 1 }
differs Shard key values
when { find: "a", filter: { k: null, y: 1 } }
docs
  { _id: 3, y: 1 }
differs Shard key values
when { update: "a", updates: [{ q: { k: null }, u: { $set: { k: null } }, multi: true }] }
then { n: 3, nModified: 2 }

# Writes of one document need not name the key.
differs Shard key values
when { update: "a", updates: [{ q: { y: 1 }, u: { $inc: { y: 1 } } }] }
then { n: 1, nModified: 1 }
when { update: "a", updates: [{ q: { z: 1 }, u: { $set: { k: 99 } }, upsert: true }] }
then { n: 1, nModified: 0 }
when { findAndModify: "a", query: { z: 1 }, update: { $set: { y: 3 } }, new: true, fields: { _id: 0 } }
then { value: { z: 1, k: 99, y: 3 } }
when { delete: "a", deletes: [{ q: { z: 1 }, limit: 1 }] }
then { n: 1 }
when { update: "a", updates: [{ q: { k: "x" }, u: { $inc: { y: 1 } }, collation: { locale: "en", strength: 2 }, multi: true }] }
then { n: 0 }
