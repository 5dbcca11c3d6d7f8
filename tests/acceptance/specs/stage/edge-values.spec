# Join paths, group keys, input order and numeric types in stages.
given others
  { _id: 1, k: 1 }
  { _id: 2, k: 2 }
  { _id: 3, k: 3 }
  { _id: 4 }
  { _id: 5, k: null }
given things
  { _id: 1, o: [{ k: [1, 2] }, { k: 3 }], g: null, n: NumberDecimal("3.25") }
  { _id: 2, o: [], n: 1 }
  { _id: 3, g: 1, n: 2 }
pipelines
  [{ $sort: { _id: 1 } }, { $lookup: { from: "others", localField: "o.k", foreignField: "k", as: "j" } }, { $replaceWith: { j: { $sortArray: { input: "$j._id", sortBy: 1 } } } }] -> [{ j: [1, 2, 3] }, { j: [4, 5] }, { j: [4, 5] }]
  [{ $sort: { _id: 1 } }, { $lookup: { from: "others", localField: "o.1.k", foreignField: "k", as: "j" } }, { $replaceWith: { j: { $sortArray: { input: "$j._id", sortBy: 1 } } } }] -> [{ j: [3] }, { j: [4, 5] }, { j: [4, 5] }]
  [{ $sort: { _id: 1 } }, { $lookup: { from: "others", localField: "o", foreignField: "k", as: "j" } }, { $replaceWith: { j: { $sortArray: { input: "$j._id", sortBy: 1 } } } }] -> [{ j: [] }, { j: [4, 5] }, { j: [4, 5] }]
  [{ $sort: { _id: 1 } }, { $limit: 1 }, { $lookup: { from: "others", localField: "_id", foreignField: "k", as: "o.j" } }, { $project: { o: 1 } }] -> [{ _id: 1, o: { j: [{ _id: 1, k: 1 }] } }]
  [{ $sort: { _id: 1 } }, { $graphLookup: { from: "others", startWith: "$g", connectFromField: "z", connectToField: "k", as: "j" } }, { $replaceWith: { j: { $sortArray: { input: "$j._id", sortBy: 1 } } } }] -> [{ j: [5] }, { j: [] }, { j: [1] }]
  [{ $sort: { _id: 1 } }, { $group: { _id: { g: "$g" }, n: { $sum: 1 } } }, { $sort: { n: 1 } }] -> [{ _id: { g: 1 }, n: 1 }, { _id: { g: null }, n: 2 }]
  [{ $sort: { _id: 1 } }, { $group: { _id: { g: 1 } } }] -> fails Location17390
  [{ $sort: { _id: 1 } }, { $count: "_id" }] -> fails Location15948
  [{ $sort: { _id: 1 } }, { $sample: { size: 0 } }] -> []
  [{ $sort: { _id: 1 } }, { $set: {} }, { $count: "n" }] -> [{ n: 3 }]
  [{ $sort: { _id: 1 } }, { $set: { a: { $abs: 1, $ceil: 1 } } }] -> fails Location40181
  [{ $sort: { _id: 1 } }, { $group: { _id: { size: { $literal: 2 } }, ids: { $firstN: { input: "$_id", n: "$size" } } } }] -> [{ _id: { size: 2 }, ids: [1, 2] }]
  [{ $sort: { _id: 1 } }, { $bucket: { groupBy: "$n", boundaries: [0, { $add: [5, 5] }] } }] -> [{ _id: 0, count: 3 }]
  [{ $sort: { _id: 1 } }, { $bucketAuto: { groupBy: "$n", buckets: 1, output: { ids: { $push: "$_id" } } } }] -> [{ _id: { min: 1, max: NumberDecimal("3.25") }, ids: [1, 2, 3] }]
  [{ $sort: { _id: 1 } }, { $bucketAuto: { groupBy: "$n", buckets: 2, granularity: "E12" } }] -> [{ _id: { min: 0.8200000000000001, max: 2.2 }, count: 2 }, { _id: { min: 2.2, max: NumberDecimal("3.30000000000000") }, count: 1 }]
  [{ $sort: { _id: 1 } }, { $setWindowFields: { sortBy: { _id: 1 }, output: { d: { $derivative: { input: "$n" }, window: { documents: [-1, 0] } }, s: { $shift: { output: "$g", by: 1, default: 0 } } } } }, { $project: { d: 1, s: 1 } }] -> [{ _id: 1, d: null, s: 0 }, { _id: 2, d: NumberDecimal("-2.25"), s: 1 }, { _id: 3, d: 1.0, s: 0 }]
  [{ $sort: { _id: 1 } }, { $set: { x: 0 } }, { $setWindowFields: { sortBy: { x: 1 }, output: { c: { $count: {}, window: { range: ["unbounded", "current"] } } } } }, { $replaceWith: { c: "$c" } }] -> [{ c: 1 }, { c: 2 }, { c: 3 }]
  [{ $sort: { _id: 1 } }, { $fill: { output: { o: { method: "locf" } } } }, { $skip: 2 }] -> [{ _id: 3, g: 1, n: 2, o: [] }]
  [{ $unwind: { path: "$o", includeArrayIndex: "a\u0000b" } }] -> fails Location16411
  [{ $match: { _id: 0 } }, { $densify: { field: "n", range: { step: 1, bounds: [0, 2] } } }] -> [{ n: 0 }, { n: 1 }]
