# Indexes changed in place.
covers collMod
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }, { key: { a: 1, b: 1 }, name: "a_1_b_1" }] }
then { ok: 1 }
when { collMod: "things", index: { name: "a_1", hidden: true } }
then { hidden_old: false, hidden_new: true }
when { collMod: "things", index: { keyPattern: { a: 1 }, hidden: false } }
then { hidden_old: true, hidden_new: false }
when { collMod: "things", index: { name: "a_1", expireAfterSeconds: 100 } }
then { expireAfterSeconds_new: 100 }
when { collMod: "things", index: { keyPattern: { a: 1 }, expireAfterSeconds: 50, hidden: true } }
then { expireAfterSeconds_old: 100, expireAfterSeconds_new: 50, hidden_old: false, hidden_new: true }
when { listIndexes: "things" }
then { ok: 1 }

when { collMod: "things", index: { name: "b_1", hidden: true } }
fails IndexNotFound
when { collMod: "things", index: { keyPattern: { b: 1 }, hidden: true } }
fails IndexNotFound
when { collMod: "things", index: { name: "_id_", hidden: true } }
fails BadValue
when { collMod: "things", index: { name: "a_1_b_1", expireAfterSeconds: 1 } }
fails InvalidOptions
when { collMod: "things", index: { name: "a_1", expireAfterSeconds: -1 } }
fails InvalidOptions
when { collMod: "things", index: { name: "a_1", keyPattern: { a: 1 }, hidden: true } }
fails InvalidOptions
when { collMod: "things", index: { hidden: true } }
fails InvalidOptions
when { collMod: "things", index: { name: "a_1" } }
fails InvalidOptions
when { collMod: "missing", index: { name: "a_1", hidden: true } }
fails NamespaceNotFound

# Where documents are on several shards, equal keys must be on one.
given twins
  { _id: 1, a: 1 }
when { createIndexes: "twins", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1 }
when { collMod: "twins", index: { name: "a_1", unique: true } }
fails InvalidOptions
when { collMod: "twins", index: { name: "a_1", hidden: true }, dryRun: true }
fails InvalidOptions
