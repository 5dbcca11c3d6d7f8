# How often indexes were used; of each shard a document.
covers $indexStats
shapes node
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1 }
when { find: "things", filter: { a: 1 } }
docs
  { _id: 1, a: 1 }
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $project: { name: 1, key: 1, ops: "$accesses.ops" } }, { $sort: { name: 1 } }], cursor: {} }
docs
  { name: "_id_", key: { _id: 1 }, ops: 0 }
  { name: "a_1", key: { a: 1 }, ops: 1 }
when { aggregate: "missing", pipeline: [{ $indexStats: {} }], cursor: {} }
docs
when { aggregate: "things", pipeline: [{ $indexStats: { a: 1 } }], cursor: {} }
fails Location28803
when { aggregate: "things", pipeline: [{ $match: {} }, { $indexStats: {} }], cursor: {} }
fails Location40602
