covers $addFields $bucket $bucketAuto $count $densify $facet $fill $graphLookup $group $limit $lookup $match $project $redact $replaceRoot $replaceWith $sample $set $skip $sort $sortByCount $unionWith $unset $unwind
given others
  { _id: 1, k: 1, p: null, w: "one" }
  { _id: 2, k: 1, p: 1, w: "uno" }
  { _id: 3, k: null, p: 2, w: "null" }
  { _id: 4, p: 3, w: "none" }
  { _id: 5, k: [2, 3], p: 9, w: "many" }
given things
  { _id: 1, a: 1, b: { c: 1, d: 2 }, l: [1, 2], s: "x" }
  { _id: 2, a: 2, b: { c: 2 }, l: [], s: "y" }
  { _id: 3, a: null, b: [{ c: 3 }, { c: 4 }], l: null, s: "x" }
  { _id: 4, b: 5, l: 7, s: "Z" }
pipelines
  [{ $project: { a: 1 } }, { $sort: { _id: 1 } }] -> [{ _id: 1, a: 1 }, { _id: 2, a: 2 }, { _id: 3, a: null }, { _id: 4 }]
  [{ $project: { "b.c": 1, _id: 0 } }, { $sort: { "b.c": 1 } }] -> [{}, { b: { c: 1 } }, { b: { c: 2 } }, { b: [{ c: 3 }, { c: 4 }] }]
  [{ $match: { _id: 1 } }, { $project: { b: 0, l: 0 } }] -> [{ _id: 1, a: 1, s: "x" }]
  [{ $match: { _id: 1 } }, { $project: { "b.c": 0, l: 0, s: 0 } }] -> [{ _id: 1, a: 1, b: { d: 2 } }]
  [{ $match: { _id: 1 } }, { $project: { x: "$b.c", y: { z: "$a" }, _id: 0 } }] -> [{ x: 1, y: { z: 1 } }]
  [{ $match: { _id: 3 } }, { $project: { x: "$b.c", y: ["$a", "$gone"], z: "$gone" } }] -> [{ _id: 3, x: [3, 4], y: [null, null] }]
  [{ $match: { _id: 3 } }, { $addFields: { "b.e": 9, l: "$$REMOVE", s: "$$REMOVE" } }] -> [{ _id: 3, a: null, b: [{ c: 3, e: 9 }, { c: 4, e: 9 }] }]
  [{ $match: { _id: 4 } }, { $set: { "b.e": 9 } }] -> [{ _id: 4, b: { e: 9 }, l: 7, s: "Z" }]
  [{ $match: { _id: 1 } }, { $set: { a: "$s", s: "$a" } }, { $unset: ["b", "l"] }] -> [{ _id: 1, a: "x", s: 1 }]
  [{ $match: { _id: 1 } }, { $unset: "b.c" }, { $unset: ["l", "s"] }] -> [{ _id: 1, a: 1, b: { d: 2 } }]
  [{ $match: { _id: 1 } }, { $replaceRoot: { newRoot: "$b" } }] -> [{ c: 1, d: 2 }]
  [{ $match: { _id: 1 } }, { $replaceWith: { $mergeObjects: ["$b", { d: 3 }] } }] -> [{ c: 1, d: 3 }]
  [{ $project: {} }] -> fails Location51272
  [{ $project: { a: 1, b: 0 } }] -> fails Location31254
  [{ $project: { a: 0, b: 1 } }] -> fails Location31253
  [{ $project: { a: 1, "a.b": 1 } }] -> fails Location31249
  [{ $project: { "a.b": 1, a: 1 } }] -> fails Location31250
  [{ $addFields: {} }, { $count: "n" }] -> [{ n: 4 }]
  [{ $addFields: 5 }] -> fails Location40272
  [{ $unset: 5 }] -> fails Location31002
  [{ $unset: [] }] -> fails Location31119
  [{ $replaceRoot: { newRoot: "$a" } }] -> fails Location40228
  [{ $replaceWith: "$gone" }] -> fails Location40228
  [{ $replaceRoot: { what: 1 } }] -> fails IDLUnknownField
pipelines
  [{ $unwind: "$l" }, { $sort: { _id: 1, l: 1 } }, { $project: { l: 1 } }] -> [{ _id: 1, l: 1 }, { _id: 1, l: 2 }, { _id: 4, l: 7 }]
  [{ $unwind: { path: "$l", preserveNullAndEmptyArrays: true, includeArrayIndex: "i" } }, { $sort: { _id: 1, l: 1 } }, { $project: { l: 1, i: 1 } }] -> [{ _id: 1, l: 1, i: NumberLong(0) }, { _id: 1, l: 2, i: NumberLong(1) }, { _id: 2, i: null }, { _id: 3, l: null, i: null }, { _id: 4, l: 7, i: null }]
  [{ $unwind: "l" }] -> fails Location28818
  [{ $unwind: {} }] -> fails Location28812
  [{ $unwind: { path: 5 } }] -> fails Location28808
  [{ $unwind: { path: "$l", what: 1 } }] -> fails Location28811
  [{ $unwind: { path: "$l", includeArrayIndex: "$i" } }] -> fails Location28822
  [{ $unwind: 5 }] -> fails Location15981
  [{ $sort: { s: -1, _id: 1 } }, { $limit: 2 }, { $project: { s: 1 } }] -> [{ _id: 2, s: "y" }, { _id: 1, s: "x" }]
  [{ $sort: { a: 1, _id: -1 } }, { $skip: 1 }, { $project: { a: 1 } }] -> [{ _id: 3, a: null }, { _id: 1, a: 1 }, { _id: 2, a: 2 }]
  [{ $sort: { l: 1 } }, { $project: { l: 1 } }] -> [{ _id: 2, l: [] }, { _id: 3, l: null }, { _id: 1, l: [1, 2] }, { _id: 4, l: 7 }]
  [{ $sort: { l: -1 } }, { $project: { l: 1 } }] -> [{ _id: 4, l: 7 }, { _id: 1, l: [1, 2] }, { _id: 3, l: null }, { _id: 2, l: [] }]
  [{ $sort: {} }] -> fails Location15976
  [{ $sort: { a: 2 } }] -> fails Location15975
  [{ $sort: 5 }] -> fails Location15973
  [{ $limit: 0 }] -> fails Location15958
  [{ $limit: -1 }] -> fails Location5107201
  [{ $limit: "x" }] -> fails Location5107201
  [{ $skip: -1 }] -> fails Location5107200
  [{ $match: { _id: { $gt: 1 } } }, { $count: "n" }] -> [{ n: 3 }]
  [{ $match: { _id: 9 } }, { $count: "n" }] -> []
  [{ $count: "" }] -> fails Location40157
  [{ $count: "$n" }] -> fails Location40158
  [{ $count: "a.b" }] -> fails Location40160
  [{ $sample: { size: 9 } }, { $sort: { _id: 1 } }, { $project: { _id: 1 } }] -> [{ _id: 1 }, { _id: 2 }, { _id: 3 }, { _id: 4 }]
  [{ $sample: { size: -1 } }] -> fails Location28747
  [{ $sample: {} }] -> fails Location28749
  [{ $sample: 5 }] -> fails Location28745
  [{ $match: 5 }] -> fails Location15959
  [{ $what: 5 }] -> fails Location40324
  [{ $match: {}, $limit: 1 }] -> fails Location40323
  [{}] -> fails Location40323
pipelines
  [{ $group: { _id: "$s", n: { $sum: 1 } } }, { $sort: { _id: 1 } }] -> [{ _id: "Z", n: 1 }, { _id: "x", n: 2 }, { _id: "y", n: 1 }]
  [{ $group: { _id: "$a" } }, { $sort: { _id: 1 } }] -> [{ _id: null }, { _id: 1 }, { _id: 2 }]
  [{ $group: { _id: { a: "$a", s: "$s" } } }, { $sort: { _id: 1 } }] -> [{ _id: { a: null, s: "x" } }, { _id: { a: 1, s: "x" } }, { _id: { a: 2, s: "y" } }, { _id: { s: "Z" } }]
  [{ $group: { _id: { $type: "$l" }, n: { $push: "$_id" } } }, { $sort: { _id: 1 } }, { $match: { _id: "int" } }] -> [{ _id: "int", n: [4] }]
  [{ $group: { n: { $sum: 1 } } }] -> fails Location15955
  [{ $group: { _id: 1, n: 1 } }] -> fails Location40234
  [{ $group: { _id: 1, "a.b": { $sum: 1 } } }] -> fails Location40235
  [{ $group: { _id: 1, $n: { $sum: 1 } } }] -> fails Location40236
  [{ $group: 5 }] -> fails Location15947
  [{ $sortByCount: "$s" }, { $sort: { count: -1, _id: 1 } }] -> [{ _id: "x", count: 2 }, { _id: "Z", count: 1 }, { _id: "y", count: 1 }]
  [{ $sortByCount: "s" }] -> fails Location40148
  [{ $sortByCount: 5 }] -> fails Location40149
  [{ $bucket: { groupBy: "$_id", boundaries: [1, 3, 9] } }] -> [{ _id: 1, count: 2 }, { _id: 3, count: 2 }]
  [{ $bucket: { groupBy: "$a", boundaries: [1, 2], default: "rest", output: { ids: { $sum: "$_id" } } } }] -> [{ _id: 1, ids: 1 }, { _id: "rest", ids: 9 }]
  [{ $bucket: { groupBy: "$a", boundaries: [1, 2] } }] -> fails Location7158303
  [{ $bucket: { groupBy: "$a", boundaries: [2, 1] } }] -> fails Location40194
  [{ $bucket: { groupBy: "$a", boundaries: [1, "x"] } }] -> fails Location40193
  [{ $bucket: { groupBy: "$a", boundaries: [1] } }] -> fails Location40192
  [{ $bucket: { groupBy: "$a", boundaries: 1 } }] -> fails Location40200
  [{ $bucket: { groupBy: "$a", boundaries: [1, 9], default: 5 } }] -> fails Location40199
  [{ $bucket: { groupBy: "$a" } }] -> fails Location40198
  [{ $bucket: { groupBy: 5, boundaries: [1, 2] } }] -> fails Location40202
  [{ $bucket: 5 }] -> fails Location40201
  [{ $bucket: { groupBy: "$a", boundaries: [1, 2], what: 1 } }] -> fails Location40197
  [{ $bucketAuto: { groupBy: "$_id", buckets: 2 } }] -> [{ _id: { min: 1, max: 3 }, count: 2 }, { _id: { min: 3, max: 4 }, count: 2 }]
  [{ $bucketAuto: { groupBy: "$s", buckets: 9, output: { n: { $sum: 1 } } } }] -> [{ _id: { min: "Z", max: "x" }, n: 1 }, { _id: { min: "x", max: "y" }, n: 2 }, { _id: { min: "y", max: "y" }, n: 1 }]
  [{ $bucketAuto: { groupBy: "$_id", buckets: 0 } }] -> fails Location40243
  [{ $bucketAuto: { groupBy: "$_id" } }] -> fails Location40246
  [{ $bucketAuto: { groupBy: "$_id", buckets: 2, granularity: "what" } }] -> fails Location40257
pipelines
  [{ $match: { _id: { $lte: 2 } } }, { $sort: { _id: 1 } }, { $lookup: { from: "others", localField: "a", foreignField: "k", as: "o" } }, { $project: { o: { $sortArray: { input: "$o._id", sortBy: 1 } } } }] -> [{ _id: 1, o: [1, 2] }, { _id: 2, o: [5] }]
  [{ $match: { _id: { $gte: 3 } } }, { $sort: { _id: 1 } }, { $lookup: { from: "others", localField: "a", foreignField: "k", pipeline: [{ $sort: { _id: 1 } }], as: "o" } }, { $project: { "o._id": 1 } }] -> [{ _id: 3, o: [{ _id: 3 }, { _id: 4 }] }, { _id: 4, o: [{ _id: 3 }, { _id: 4 }] }]
  [{ $match: { _id: 1 } }, { $lookup: { from: "others", let: { x: "$a" }, pipeline: [{ $match: { $expr: { $eq: ["$_id", "$$x"] } } }, { $project: { w: 1 } }], as: "o" } }, { $project: { o: 1 } }] -> [{ _id: 1, o: [{ _id: 1, w: "one" }] }]
  [{ $match: { _id: 1 } }, { $lookup: { from: "nothing", localField: "a", foreignField: "k", as: "o.p" } }, { $project: { o: 1 } }] -> [{ _id: 1, o: { p: [] } }]
  [{ $match: { _id: 1 } }, { $graphLookup: { from: "others", startWith: 4, connectFromField: "p", connectToField: "_id", as: "o", depthField: "d", maxDepth: 2 } }, { $project: { o: { $sortArray: { input: { $map: { input: "$o", in: ["$$this._id", "$$this.d"] } }, sortBy: 1 } } } }] -> [{ _id: 1, o: [[2, NumberLong(2)], [3, NumberLong(1)], [4, NumberLong(0)]] }]
  [{ $match: { _id: 1 } }, { $project: { _id: 1 } }, { $unionWith: { coll: "others", pipeline: [{ $match: { k: 1 } }, { $project: { w: 1 } }] } }, { $sort: { _id: 1, w: 1 } }] -> [{ _id: 1 }, { _id: 1, w: "one" }, { _id: 2, w: "uno" }]
  [{ $facet: { n: [{ $count: "n" }], first: [{ $sort: { _id: 1 } }, { $limit: 1 }, { $project: { s: 1 } }], none: [{ $match: { _id: 9 } }] } }] -> [{ n: [{ n: 4 }], first: [{ _id: 1, s: "x" }], none: [] }]
  [{ $facet: {} }] -> fails Location40169
  [{ $facet: { a: [{ $facet: { b: [] } }] } }] -> fails Location40600
  [{ $facet: { a: [{ $out: "x" }] } }] -> fails Location40600
  [{ $lookup: { from: "others", as: "o" } }] -> fails FailedToParse
  [{ $lookup: { from: "others", localField: "a", as: "o" } }] -> fails FailedToParse
  [{ $lookup: { from: "others", localField: "a", foreignField: "k" } }] -> fails FailedToParse
  [{ $lookup: { from: "others", localField: "a", foreignField: "k", as: "$o" } }] -> fails Location16410
  [{ $graphLookup: { from: "others", startWith: 4, connectFromField: "p", connectToField: "_id", as: "o", maxDepth: -1 } }] -> fails Location40101
  [{ $unionWith: 5 }] -> fails FailedToParse
  [{ $densify: { field: "_id", range: { step: 1, bounds: [3, 6] } } }, { $sort: { _id: 1 } }, { $project: { s: 1 } }] -> [{ _id: 1, s: "x" }, { _id: 2, s: "y" }, { _id: 3, s: "x" }, { _id: 4, s: "Z" }, { _id: 5 }]
  [{ $fill: { sortBy: { _id: 1 }, output: { a: { method: "locf" }, z: { value: 0 } } } }, { $sort: { _id: 1 } }, { $replaceWith: { v: ["$a", "$z"] } }] -> [{ v: [1, 0] }, { v: [2, 0] }, { v: [2, 0] }, { v: [2, 0] }]
  [{ $match: { _id: 1 } }, { $redact: { $cond: [{ $eq: ["$c", 1] }, "$$PRUNE", "$$DESCEND"] } }] -> [{ _id: 1, a: 1, l: [1, 2], s: "x" }]
  [{ $redact: "x" }] -> fails Location17053
