covers $bucket $bucketAuto $facet $redact
# Ranges, equal parts, several pipelines over the same documents, and documents that hide parts of themselves.
given things
  { _id: 1, n: 1, level: 1, inner: { level: 5, x: 1 } }
  { _id: 2, n: 5, level: 1, inner: [{ level: 1, y: 1 }, { level: 9, y: 2 }, 7] }
  { _id: 3, n: 9, level: 9 }
  { _id: 4, n: null }
  { _id: 5 }
  { _id: 6, n: [1, 2] }

when { aggregate: "things", pipeline: [{ $match: { n: { $type: "int" } } }, { $match: { _id: { $lt: 6 } } }, { $bucket: { groupBy: "$n", boundaries: [0, 5, 10], output: { c: { $sum: 1 }, ids: { $addToSet: "$_id" } } } }, { $project: { c: 1 } }], cursor: {} }
docs
  { _id: 0, c: 1 }
  { _id: 5, c: 2 }
when { aggregate: "things", pipeline: [{ $bucket: { groupBy: "$n", boundaries: [0, 5], default: "other" } }], cursor: {} }
docs
  { _id: 0, count: 1 }
  { _id: "other", count: 5 }
when { aggregate: "things", pipeline: [{ $bucket: { groupBy: "$n", boundaries: [0, 5] } }], cursor: {} }
fails Location7158303
when { aggregate: "things", pipeline: [{ $bucket: { groupBy: "$n", boundaries: [5, 0] } }], cursor: {} }
fails Location40194

when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 2 } }], cursor: {} }
docs
  { _id: { min: 1, max: 4 }, count: 3 }
  { _id: { min: 4, max: 6 }, count: 3 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$n", buckets: 6, output: { c: { $sum: 1 } } } }], cursor: {} }
docs
  { _id: { min: null, max: 1 }, c: 2 }
  { _id: { min: 1, max: 5 }, c: 1 }
  { _id: { min: 5, max: 9 }, c: 1 }
  { _id: { min: 9, max: [1, 2] }, c: 1 }
  { _id: { min: [1, 2], max: [1, 2] }, c: 1 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$n", buckets: 0 } }], cursor: {} }
fails Location40243

when { aggregate: "things", pipeline: [{ $facet: { all: [{ $count: "c" }], none: [{ $match: { n: 77 } }], two: [{ $sort: { _id: 1 } }, { $limit: 2 }, { $project: { n: 1 } }] } }], cursor: {} }
docs
  { all: [{ c: 6 }], none: [], two: [{ _id: 1, n: 1 }, { _id: 2, n: 5 }] }
when { aggregate: "things", pipeline: [{ $facet: { all: [{ $facet: { x: [] } }] } }], cursor: {} }
fails Location40600
when { aggregate: "things", pipeline: [{ $facet: {} }], cursor: {} }
fails Location40169

when { aggregate: "things", pipeline: [{ $match: { _id: { $lt: 5 } } }, { $redact: { $cond: [{ $gt: ["$level", 4] }, "$$PRUNE", "$$DESCEND"] } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1, n: 1, level: 1 }
  { _id: 2, n: 5, level: 1, inner: [{ level: 1, y: 1 }, 7] }
  { _id: 4, n: null }
when { aggregate: "things", pipeline: [{ $redact: "$n" }], cursor: {} }
fails Location17053
