# A regular expression is a shard key value like any other.
shapes cluster

when { insert: "rules", documents: [{ _id: 0, k: { $regularExpression: { pattern: "x", options: "" } } }, { _id: 1, k: "x" }] }
then { n: 2 }
when { createIndexes: "rules", indexes: [{ key: { k: 1 }, name: "k" }] }
then { ok: 1 }
admin
  { shardCollection: "DB.rules", key: { k: 1 } } -> { ok: 1 }
  { split: "DB.rules", middle: { k: true } } -> { ok: 1 }
  { moveChunk: "DB.rules", find: { k: "x" }, to: "shard0" } -> { ok: 1 }
  { moveChunk: "DB.rules", find: { k: true }, to: "shard1" } -> { ok: 1 }
when { insert: "rules", documents: [{ _id: 2, k: { $regularExpression: { pattern: "x", options: "" } } }] }
then { n: 1 }
when { count: "rules", query: { k: { $regularExpression: { pattern: "x", options: "" } } } }
then { n: 3 }
when { delete: "rules", deletes: [{ q: { k: { $eq: { $regularExpression: { pattern: "x", options: "" } } } }, limit: 0 }] }
then { n: 2 }
