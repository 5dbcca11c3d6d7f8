covers $setWindowFields $rank $denseRank $documentNumber $shift
given things
  { _id: 1, k: "a", n: 1 }
  { _id: 2, k: "a", n: 3 }
  { _id: 3, k: "a", n: 3 }
  { _id: 4, k: "a", n: 7 }
  { _id: 5, k: "b" }
  { _id: 6, n: null }

differs Lenient aggregation arguments
when { aggregate: "things", pipeline: [{ $setWindowFields: { partitionBy: "$k", sortBy: { n: 1, _id: 1 }, output: { run: { $sum: "$n", window: { documents: ["unbounded", "current"] } }, near: { $push: "$_id", window: { documents: [-1, 1] } }, all: { $max: "$n" }, no: { $documentNumber: {} }, prev: { $shift: { output: "$_id", by: -1, default: "none" } } } } }, { $sort: { _id: 1 } }, { $project: { k: 0, n: 0 } }], cursor: {} }
docs
  { _id: 1, run: 1, near: [1, 2], all: 7, no: 1, prev: "none" }
  { _id: 2, run: 4, near: [1, 2, 3], all: 7, no: 2, prev: 1 }
  { _id: 3, run: 7, near: [2, 3, 4], all: 7, no: 3, prev: 2 }
  { _id: 4, run: 14, near: [3, 4], all: 7, no: 4, prev: 3 }
  { _id: 5, run: 0, near: [5], all: null, no: 1, prev: "none" }
  { _id: 6, run: 0, near: [6], all: null, no: 1, prev: "none" }
when { aggregate: "things", pipeline: [{ $match: { k: "a" } }, { $setWindowFields: { sortBy: { n: 1 }, output: { r: { $rank: {} }, d: { $denseRank: {} } } } }, { $sort: { _id: 1 } }, { $project: { r: 1, d: 1 } }], cursor: {} }
docs
  { _id: 1, r: 1, d: 1 }
  { _id: 2, r: 2, d: 2 }
  { _id: 3, r: 2, d: 2 }
  { _id: 4, r: 4, d: 3 }
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { _id: 1 }, output: { later: { $push: "$_id", window: { documents: [2, 3] } } } } }, { $match: { _id: { $gte: 4 } } }, { $sort: { _id: 1 } }, { $project: { later: 1 } }], cursor: {} }
docs
  { _id: 4, later: [6] }
  { _id: 5, later: [] }
  { _id: 6, later: [] }
when { aggregate: "things", pipeline: [{ $setWindowFields: { output: { r: { $rank: {} } } } }], cursor: {} }
fails Location5371602
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { n: 1 }, output: { r: { $sum: "$n", window: { documents: [2, 1] } } } } }], cursor: {} }
fails Location5339900
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { n: 1 } } }], cursor: {} }
fails IDLFailedToParse
# Windows that move on over many documents.
when { aggregate: 1, pipeline: [{ $documents: { $map: { input: { $range: [0, 200] }, in: { n: "$$this" } } } }, { $setWindowFields: { sortBy: { n: 1 }, output: { sum: { $sum: "$n", window: { documents: [-99, 0] } }, avg: { $avg: "$n", window: { range: [-50, 49] } }, min: { $min: "$n", window: { range: [-40, 0] } }, max: { $max: "$n", window: { documents: [0, 40] } }, all: { $count: {}, window: { range: [-60, 10] } } } } }, { $match: { n: { $in: [0, 99, 150, 199] } } }], cursor: {} }
docs
  { n: 0, sum: 0, avg: 24.5, min: 0, max: 40, all: 11 }
  { n: 99, sum: 4950, avg: 98.5, min: 59, max: 139, all: 71 }
  { n: 150, sum: 10050, avg: 149.5, min: 110, max: 190, all: 71 }
  { n: 199, sum: 14950, avg: 174.0, min: 159, max: 199, all: 61 }
