covers $lookup $unionWith $graphLookup
# Another collection is read through the same router, wherever its documents are.
given orders
  { _id: 1, item: "a", n: 2 }
  { _id: 2, item: ["a", "b"], n: 5 }
  { _id: 3, n: 1 }
  { _id: 4, item: null, n: 7 }
  { _id: 5, item: "zzz", n: 1 }
  { _id: 6, item: [], n: 1 }
given stock
  { _id: 10, sku: "a", have: 3 }
  { _id: 11, sku: "b", have: 4 }
  { _id: 12, sku: null, have: 0 }
  { _id: 13, have: 9 }
given people
  { _id: "ann", boss: "bob" }
  { _id: "bob", boss: ["cid", "dan"] }
  { _id: "cid", boss: "ann" }
  { _id: "dan" }
  { _id: "eve", boss: null }

when { aggregate: "orders", pipeline: [{ $lookup: { from: "stock", localField: "item", foreignField: "sku", as: "found", pipeline: [{ $sort: { _id: 1 } }, { $project: { _id: 1 } }] } }, { $sort: { _id: 1 } }, { $project: { found: 1 } }], cursor: {} }
docs
  { _id: 1, found: [{ _id: 10 }] }
  { _id: 2, found: [{ _id: 10 }, { _id: 11 }] }
  { _id: 3, found: [{ _id: 12 }, { _id: 13 }] }
  { _id: 4, found: [{ _id: 12 }, { _id: 13 }] }
  { _id: 5, found: [] }
  { _id: 6, found: [{ _id: 12 }, { _id: 13 }] }
# By a field alone the other collection is asked for several documents at once.
when { aggregate: "orders", pipeline: [{ $sort: { _id: 1 } }, { $lookup: { from: "stock", localField: "item", foreignField: "sku", as: "found" } }, { $project: { found: { $sortArray: { input: "$found._id", sortBy: 1 } } } }], cursor: {} }
docs
  { _id: 1, found: [10] }
  { _id: 2, found: [10, 11] }
  { _id: 3, found: [12, 13] }
  { _id: 4, found: [12, 13] }
  { _id: 5, found: [] }
  { _id: 6, found: [12, 13] }
when { aggregate: "orders", pipeline: [{ $lookup: { from: "stock", localField: "item", foreignField: "sku", as: "found" } }, { $unwind: "$found" }, { $project: { found: "$found._id" } }, { $sort: { _id: 1, found: 1 } }], cursor: {} }
docs
  { _id: 1, found: 10 }
  { _id: 2, found: 10 }
  { _id: 2, found: 11 }
  { _id: 3, found: 12 }
  { _id: 3, found: 13 }
  { _id: 4, found: 12 }
  { _id: 4, found: 13 }
  { _id: 6, found: 12 }
  { _id: 6, found: 13 }
when { aggregate: "orders", pipeline: [{ $match: { _id: 1 } }, { $lookup: { from: "stock", localField: "item", foreignField: "sku", as: "x.y" } }], cursor: {} }
docs
  { _id: 1, item: "a", n: 2, x: { y: [{ _id: 10, sku: "a", have: 3 }] } }
when { aggregate: "orders", pipeline: [{ $match: { _id: { $lte: 2 } } }, { $lookup: { from: "stock", let: { wanted: "$n" }, pipeline: [{ $match: { $expr: { $gt: ["$have", "$$wanted"] } } }, { $sort: { _id: 1 } }, { $project: { have: 1, wanted: "$$wanted" } }], as: "enough" } }, { $sort: { _id: 1 } }, { $project: { enough: 1 } }], cursor: {} }
docs
  { _id: 1, enough: [{ _id: 10, have: 3, wanted: 2 }, { _id: 11, have: 4, wanted: 2 }, { _id: 13, have: 9, wanted: 2 }] }
  { _id: 2, enough: [{ _id: 13, have: 9, wanted: 5 }] }
when { aggregate: "orders", pipeline: [{ $lookup: { from: "nothing", localField: "item", foreignField: "sku", as: "f" } }, { $match: { f: [] } }, { $count: "n" }], cursor: {} }
docs
  { n: 6 }
when { aggregate: "orders", pipeline: [{ $match: { _id: 1 } }, { $lookup: { from: "stock", let: { item: "$item" }, pipeline: [{ $match: { $expr: { $eq: ["$sku", "$$item"] } } }, { $lookup: { from: "people", pipeline: [{ $match: { $expr: { $eq: ["$$item", "a"] } } }, { $count: "n" }], as: "inner" } }, { $project: { inner: 1 } }], as: "outer" } }, { $project: { outer: 1 } }], cursor: {} }
docs
  { _id: 1, outer: [{ _id: 10, inner: [{ n: 5 }] }] }
when { aggregate: "orders", pipeline: [{ $lookup: { from: "stock", as: "x" } }], cursor: {} }
fails FailedToParse
when { aggregate: "orders", pipeline: [{ $lookup: { from: "stock", localField: "a", as: "x" } }], cursor: {} }
fails FailedToParse
when { aggregate: "orders", pipeline: [{ $lookup: { from: "stock", pipeline: [{ $match: { $expr: "$$none" } }], as: "x" } }], cursor: {} }
fails Location17276

when { aggregate: "orders", pipeline: [{ $match: { _id: { $lte: 2 } } }, { $project: { _id: 1 } }, { $unionWith: { coll: "stock", pipeline: [{ $match: { have: { $gt: 3 } } }, { $project: { _id: 1 } }] } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 11 }
  { _id: 13 }
when { aggregate: "orders", pipeline: [{ $unionWith: "stock" }, { $count: "n" }], cursor: {} }
docs
  { n: 10 }
when { aggregate: "orders", pipeline: [{ $match: { _id: 77 } }, { $unionWith: { pipeline: [{ $documents: [{ x: 1 }] }] } }], cursor: {} }
docs
  { x: 1 }
when { aggregate: "orders", pipeline: [{ $unionWith: 5 }], cursor: {} }
fails FailedToParse

when { aggregate: "people", pipeline: [{ $match: { _id: { $ne: "eve" } } }, { $graphLookup: { from: "people", startWith: "$boss", connectFromField: "boss", connectToField: "_id", as: "above", depthField: "d" } }, { $unwind: "$above" }, { $group: { _id: "$_id", far: { $max: "$above.d" }, n: { $sum: 1 } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "ann", far: { $numberLong: "2" }, n: 4 }
  { _id: "bob", far: { $numberLong: "2" }, n: 4 }
  { _id: "cid", far: { $numberLong: "2" }, n: 4 }
when { aggregate: "people", pipeline: [{ $match: { _id: "ann" } }, { $graphLookup: { from: "people", startWith: "$boss", connectFromField: "boss", connectToField: "_id", as: "above", maxDepth: 1, restrictSearchWithMatch: { _id: { $ne: "dan" } } } }, { $project: { n: { $size: "$above" } } }], cursor: {} }
docs
  { _id: "ann", n: 2 }
when { aggregate: "people", pipeline: [{ $graphLookup: { from: "people" } }], cursor: {} }
fails Location40105
when { aggregate: "people", pipeline: [{ $graphLookup: { from: "people", startWith: "$boss", connectFromField: "boss", connectToField: "_id", as: "above", maxDepth: -1 } }], cursor: {} }
fails Location40101
# The documents to join may be brought by the pipeline itself.
given towns
  { _id: 1, zip: 10 }
  { _id: 2, zip: 30 }
when { aggregate: "towns", pipeline: [{ $lookup: { localField: "zip", foreignField: "z", pipeline: [{ $documents: [{ z: 10, name: "a" }, { z: 20, name: "b" }] }], as: "found" } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1, zip: 10, found: [{ z: 10, name: "a" }] }
  { _id: 2, zip: 30, found: [] }
# A join and the $unwind behind it run as one; those without a match stay where they are wanted.
given parents
  { _id: 1, kids: [1, 2], x: { y: "old" } }
  { _id: 2, kids: [9] }
  { _id: 3 }
given kids
  { _id: 1, n: "a" }
  { _id: 2, n: "b" }
when { aggregate: "parents", pipeline: [{ $lookup: { from: "kids", localField: "kids", foreignField: "_id", pipeline: [{ $sort: { _id: 1 } }], as: "x.y" } }, { $unwind: { path: "$x.y", includeArrayIndex: "i", preserveNullAndEmptyArrays: true } }, { $sort: { _id: 1, i: 1 } }, { $unset: "kids" }], cursor: {} }
docs
  { _id: 1, x: { y: { _id: 1, n: "a" } }, i: 0 }
  { _id: 1, x: { y: { _id: 2, n: "b" } }, i: 1 }
  { _id: 2, x: {}, i: null }
  { _id: 3, x: {}, i: null }
when { aggregate: "parents", pipeline: [{ $lookup: { from: "kids", pipeline: [{ $match: { n: "b" } }], as: "x" } }, { $unwind: "$x" }, { $sort: { _id: 1 } }, { $project: { x: 1 } }], cursor: {} }
docs
  { _id: 1, x: { _id: 2, n: "b" } }
  { _id: 2, x: { _id: 2, n: "b" } }
  { _id: 3, x: { _id: 2, n: "b" } }
