# Writes whose filter lacks the shard key.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.c", key: { k: 1 } } -> { ok: 1 }
  { split: "DB.c", middle: { k: 10 } } -> { ok: 1 }
  { moveChunk: "DB.c", find: { k: 10 }, to: "shard1" } -> { ok: 1 }

when { findAndModify: "c", query: { _id: 1 }, update: { $set: { k: 30 } }, upsert: true, new: true }
then { value: { _id: 1, k: 30 }, lastErrorObject: { n: 1, updatedExisting: false, upserted: 1 } }
when { findAndModify: "c", query: { "_id.a": 2 }, update: { $set: { k: 3 } }, upsert: true, new: true }
then { value: { _id: { a: 2 }, k: 3 } }
when { findAndModify: "c", query: { _id: 3 }, update: { k: 31 }, upsert: true, new: true }
then { value: { _id: 3, k: 31 } }
when { findAndModify: "c", query: { _id: 4 }, update: [{ $set: { k: 4 } }], upsert: true, new: true }
then { value: { _id: 4, k: 4 } }
when { count: "c", query: { k: { $gte: 10 } } }
then { n: 2 }

# An invalid update fails even if nothing matches.
differs Invalid writes that match nothing
when { findAndModify: "c", query: { _id: 99 }, update: { $bad: { a: 1 } } }
fails FailedToParse
