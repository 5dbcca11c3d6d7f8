# A unique index must begin with the fields of the shard key, hashed or not.
shapes cluster
when { createIndexes: "users", indexes: [{ key: { e: -1, n: 1 }, name: "before", unique: true }, { key: { n: 1 }, name: "n" }] }
then { ok: 1 }
admin
  { shardCollection: "DB.users", key: { e: "hashed" } } -> { ok: 1 }
when { createIndexes: "users", indexes: [{ key: { e: 1 }, name: "after", unique: true }] }
then { ok: 1 }
when { insert: "users", documents: [{ e: 1, n: 1 }, { e: 1.0, n: 2 }] }
fails DuplicateKey
when { createIndexes: "users", indexes: [{ key: { x: 1 }, name: "x", prepareUnique: true }] }
fails CannotCreateIndex
when { collMod: "users", index: { name: "n", prepareUnique: true } }
fails InvalidOptions
when { createIndexes: "users", indexes: [{ key: { e: 1, x: 1 }, name: "later" }] }
then { ok: 1 }
when { collMod: "users", index: { name: "later", prepareUnique: true } }
then { ok: 1 }
when { collMod: "users", index: { name: "later", unique: true } }
then { ok: 1 }
