# What $meta tells beside scores and distances.
covers $meta
given things
  { _id: 1, a: 1, b: [1, 2], c: "x" }
  { _id: 2, a: 2, b: [2], c: "y" }
when { createIndexes: "things", indexes: [{ key: { a: 1, c: -1 }, name: "a_1_c_-1" }, { key: { b: 1 }, name: "b_1" }] }
then { ok: 1 }
when { find: "things", filter: { a: 2 }, projection: { key: { $meta: "indexKey" } } }
docs
  { _id: 2, a: 2, b: [2], c: "y", key: { a: 2, c: "y" } }
when { find: "things", filter: { a: 2 }, projection: { _id: 0, a: 1, key: { $meta: "indexKey" } } }
docs
  { a: 2, key: { a: 2, c: "y" } }
differs $meta
when { find: "things", filter: { _id: 2 }, projection: { _id: 1, key: { $meta: "indexKey" } } }
docs
  { _id: 2, key: { _id: 2 } }
# Where no index has found it there is none.
when { find: "things", filter: { c: "x" }, projection: { _id: 1, key: { $meta: "indexKey" } } }
docs
  { _id: 1 }
when { aggregate: "things", pipeline: [{ $match: { b: 1 } }, { $project: { key: { $meta: "indexKey" } } }], cursor: {} }
docs
  { _id: 1, key: { b: 1 } }
when { aggregate: "things", pipeline: [{ $match: { a: { $gt: 0 } } }, { $group: { _id: { $meta: "indexKey" }, n: { $sum: 1 } } }], cursor: {} }
docs any order
  { _id: { a: 1, c: "x" }, n: 1 }
  { _id: { a: 2, c: "y" }, n: 1 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $project: { known: { $gt: [{ $meta: "recordId" }, 0] } } }], cursor: {} }
docs
  { _id: 1, known: true }
when { find: "things", filter: { _id: 1 }, projection: { known: { $gt: [{ $meta: "recordId" }, 0] } }, showRecordId: false }
docs
  { _id: 1, known: true }
differs $meta
when { find: "things", projection: { x: { $meta: "searchScoreDetails" } } }
fails Location17308
when { find: "things", sort: { x: { $meta: "indexKey" } } }
fails Location31138
# What documents were sorted by: the value that counted of an array, null for what is missing.
when { find: "things", sort: { b: -1, a: 1 }, projection: { _id: 1, key: { $meta: "sortKey" } } }
docs
  { _id: 1, key: [2, 1] }
  { _id: 2, key: [2, 2] }
when { find: "things", sort: { a: -1 }, limit: 1, projection: { _id: 0, a: 1, key: { $meta: "sortKey" } } }
docs
  { a: 2, key: [2] }
when { aggregate: "things", pipeline: [{ $sort: { c: -1, gone: 1 } }, { $limit: 1 }, { $project: { key: { $meta: "sortKey" } } }], cursor: {} }
docs
  { _id: 2, key: ["y", null] }
differs $meta
when { aggregate: "things", pipeline: [{ $group: { _id: "$a" } }, { $sort: { _id: 1 } }, { $sort: { _id: -1 } }, { $set: { key: { $meta: "sortKey" } } }], cursor: {} }
docs
  { _id: 2, key: [2] }
  { _id: 1, key: [1] }
differs $meta
when { aggregate: "things", pipeline: [{ $facet: { down: [{ $sort: { a: -1 } }, { $project: { key: { $meta: "sortKey" } } }] } }], cursor: {} }
docs
  { down: [{ _id: 2, key: [2] }, { _id: 1, key: [1] }] }
differs $meta
when { find: "things", projection: { key: { $meta: "sortKey" } } }
fails Location40218
differs $meta
when { aggregate: "things", pipeline: [{ $project: { key: { $meta: "sortKey" } } }], cursor: {} }
fails Location40218
# The lots of a sample.
when { aggregate: "things", pipeline: [{ $sample: { size: 5 } }, { $project: { drawn: { $and: [{ $gte: [{ $meta: "randVal" }, 0] }, { $lt: [{ $meta: "randVal" }, 1] }, { $eq: [{ $type: { $meta: "randVal" } }, "double"] }] } } }], cursor: {} }
docs any order
  { _id: 1, drawn: true }
  { _id: 2, drawn: true }
differs $meta
when { find: "things", projection: { lot: { $meta: "randVal" } } }
fails Location40218
