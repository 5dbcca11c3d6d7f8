# The fields of a DBRef in a shard key.
shapes cluster

admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.bad", key: { $id: 1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { "$id.x": 1 } } -> fails BadValue
  { shardCollection: "DB.bad", key: { "owner.$ID": 1 } } -> fails BadValue
  { shardCollection: "DB.deep", key: { "owner.$db": 1, "owner.$id.x": "hashed" } } -> { ok: 1 }
  { shardCollection: "DB.c", key: { "owner.$id": 1 } } -> { ok: 1 }
  { split: "DB.c", middle: { "owner.$id": 10 } } -> { ok: 1 }

when { insert: "c", documents: [{ _id: 1, owner: { $ref: "owners", $id: 5 } }, { _id: 2, owner: { $ref: "owners", $id: 15 } }, { _id: 3 }] }
then { n: 3 }
when { insert: "c", documents: [{ _id: 4, owner: [{ $ref: "owners", $id: 5 }] }] }
fails ShardKeyNotFound
admin
  { moveChunk: "DB.c", find: { "owner.$id": 15 }, to: "shard1" } -> { ok: 1 }
when { update: "c", updates: [{ q: { _id: 4, owner: { $ref: "owners", $id: 20 } }, u: { $set: { n: 1 } }, upsert: true }] }
then { n: 1 }
when { update: "c", updates: [{ q: { _id: 5, "owner.$ref": "owners", "owner.$id": 21 }, u: { $set: { n: 2 } }, upsert: true }] }
then { n: 1 }
when { find: "c", filter: { "owner.$id": { $gte: 10 } }, sort: { "owner.$id": -1 }, projection: { _id: 1 } }
docs
  { _id: 5 }
  { _id: 4 }
  { _id: 2 }

when { createIndexes: "c", indexes: [{ key: { "owner.$id": 1, "owner.$ref": 1 }, name: "owner" }] }
then { ok: 1 }
admin
  { refineCollectionShardKey: "DB.c", key: { "owner.$id": 1, "owner.$ref": 1 } } -> { ok: 1 }
when { find: "c", filter: { owner: { $ref: "owners", $id: 15 } }, projection: { _id: 1 } }
docs
  { _id: 2 }
