# Matched by a unique index; on one member, because on shards it would have to begin with the shard key.
covers $merge
shapes node
given things
  { _id: 1, k: "a", n: 10 }
  { _id: 2, k: "b", n: 20 }
given target
  { _id: 7, k: "a", n: 1 }
when { createIndexes: "target", indexes: [{ key: { k: 1 }, name: "k_1", unique: true }] }
then { ok: 1 }
when { aggregate: "things", pipeline: [{ $project: { _id: 0 } }, { $merge: { into: "target", on: "k", whenMatched: "replace" } }], cursor: {} }
docs
when { find: "target", sort: { k: 1 }, projection: { k: 1, n: 1, _id: 0 } }
docs
  { k: "a", n: 10 }
  { k: "b", n: 20 }
when { find: "target", filter: { k: "a" } }
docs
  { _id: 7, k: "a", n: 10 }
when { aggregate: "things", pipeline: [{ $merge: { into: "target", on: "k", whenMatched: "replace" } }], cursor: {} }
fails ImmutableField
when { aggregate: "things", pipeline: [{ $project: { _id: 0, n: 1 } }, { $merge: { into: "target", on: "k" } }], cursor: {} }
fails Location51132
when { aggregate: "things", pipeline: [{ $project: { _id: 0, k: ["$k"] } }, { $merge: { into: "target", on: "k" } }], cursor: {} }
fails Location51185
