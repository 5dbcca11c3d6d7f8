# Indexes that share a key pattern, and options as they are listed.
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "plain", background: true, sparse: false }, { key: { a: 1 }, name: "sparse", sparse: true }] }
then { ok: 1 }
when { dropIndexes: "things", index: { a: 1 } }
fails AmbiguousIndexKeyPattern
when { dropIndexes: "things", index: [] }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "plain", expireAfterSeconds: 5 }] }
fails IndexOptionsConflict
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "ttl", expireAfterSeconds: 5 }] }
fails IndexOptionsConflict
differs Null index options
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "plain", sparse: null, unique: null }] }
then { note: "all indexes already exist" }
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $match: { "key.a": 1 } }, { $group: { _id: ["$name", "$spec.background", "$spec.sparse"] } }], cursor: {} }
docs any order
  { _id: ["plain", true, false] }
  { _id: ["sparse", null, true] }

# The bounds of min and max on a hashed index are hashes.
when { createIndexes: "things", indexes: [{ key: { a: "hashed" }, name: "hashed" }] }
then { ok: 1 }
when { find: "things", hint: "hashed", min: { a: 5902408780260971510 }, max: { a: 5902408780260971511 } }
docs
  { _id: 1, a: 1 }
when { find: "things", hint: "hashed", max: { a: 5902408780260971510 } }
docs
