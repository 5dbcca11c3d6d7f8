# The same on shards, where each tells of its own.
covers $indexStats
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1 }
when { find: "things", filter: { a: 1 } }
docs
  { _id: 1, a: 1 }
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $match: { name: "a_1" } }, { $group: { _id: "$name", ops: { $sum: "$accesses.ops" } } }, { $project: { used: { $gt: ["$ops", 0] } } }], cursor: {} }
docs
  { _id: "a_1", used: true }
