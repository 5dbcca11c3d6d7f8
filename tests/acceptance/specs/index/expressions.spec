# Comparisons in $expr with what is constant use indexes, in the pipelines of $lookup too; they find what a scan finds.
covers $expr find aggregate
shapes node
given things
  { _id: 1, a: 1, n: 5 }
  { _id: 2, a: "x", n: 6 }
  { _id: 3, a: [1, 2], n: 7 }
  { _id: 4, n: 8 }
  { _id: 5, a: null, n: 9 }
  { _id: 6, a: 3, n: 10 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a" }, { key: { n: 1 }, name: "n" }] }
then { ok: 1 }
when { find: "things", filter: { $expr: { $eq: ["$a", 1] } }, projection: { _id: 1 } }
docs
  { _id: 1 }
when { find: "things", filter: { $expr: { $and: [{ $gte: ["$n", 6] }, { $gt: [{ $add: [6, 2] }, "$n"] }] } }, projection: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
when { find: "things", filter: { $expr: { $eq: ["$n", "$$n"] } }, let: { n: 8 }, projection: { _id: 1 } }
docs
  { _id: 4 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $lookup: { from: "things", let: { n: "$n" }, pipeline: [{ $match: { $expr: { $eq: ["$n", { $add: ["$$n", 1] }] } } }, { $project: { _id: 1 } }], as: "next" } }, { $project: { next: 1 } }], cursor: {} }
docs
  { _id: 1, next: [{ _id: 2 }] }
differs Choice of a plan
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $match: { name: { $in: ["a", "n"] } } }, { $project: { _id: 0, name: 1, ops: "$accesses.ops" } }, { $sort: { name: 1 } }], cursor: {} }
docs
  { name: "a", ops: 1 }
  { name: "n", ops: 3 }
# All types are compared, and an array as a whole: ranges of a path with arrays are not bounded.
when { find: "things", filter: { $expr: { $gt: ["$a", 2] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
  { _id: 6 }
when { find: "things", filter: { $expr: { $eq: ["$a", null] } }, projection: { _id: 1 } }
docs
  { _id: 5 }
when { find: "things", filter: { $expr: { $in: ["$a", ["x", 3]] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 6 }
when { find: "things", filter: { $expr: { $eq: ["$a", [1, 2]] } }, projection: { _id: 1 } }
docs
  { _id: 3 }
