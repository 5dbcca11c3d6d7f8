covers $group
# An index that has all fields a $group looks at stands for the documents. Its keys do not tell null from missing, so that
# accumulators which do must be given the documents.
given things
  { _id: 1, a: 1, b: 2 }
  { _id: 2, a: 1 }
  { _id: 3, a: 1, b: null }
  { _id: 4, a: 1.0, b: "x" }
  { _id: 5, b: 5 }
  { _id: 6, a: null, b: { $numberLong: "7" } }
  { _id: 7, a: "q", b: { $numberDecimal: "1.50" } }
  { _id: 8, a: 1, b: -2.5 }
when { createIndexes: "things", indexes: [{ key: { a: 1, b: -1 }, name: "both" }] }
then { ok: 1 }
pipelines
  [{ $match: { a: 1 } }, { $group: { _id: "$a", n: { $sum: 1 }, s: { $sum: "$b" }, v: { $avg: "$b" }, c: { $count: {} } } }, { $unset: "_id" }] -> [{ n: 5, s: -0.5, v: -0.25, c: 5 }]
  [{ $match: { a: 1 } }, { $group: { _id: null, low: { $min: "$b" }, high: { $max: "$b" } } }] -> [{ _id: null, low: -2.5, high: "x" }]
  [{ $match: { a: "q" } }, { $group: { _id: "$b", d: { $stdDevPop: "$b" } } }] -> [{ _id: { $numberDecimal: "1.50" }, d: 0.0 }]
  [{ $match: { a: 1 } }, { $group: { _id: "$b", n: { $sum: 1 } } }, { $match: { _id: null } }] -> [{ _id: null, n: 2 }]
  differs Missing fields in a covered $group
  [{ $match: { a: 1 } }, { $group: { _id: null, all: { $push: "$b" } } }, { $project: { n: { $size: "$all" } } }] -> [{ _id: null, n: 4 }]
  [{ $match: { a: 1, b: null } }, { $sort: { _id: 1 } }, { $group: { _id: null, all: { $push: "$b" } } }] -> [{ _id: null, all: [null] }]
  [{ $match: { a: 1 } }, { $group: { _id: { b: "$b" } } }, { $match: { "_id.b": null } }] -> [{ _id: { b: null } }]
  [{ $match: { a: 1 } }, { $group: { _id: 1, n: { $sum: 1 } } }] -> [{ _id: 1, n: 5 }]
# Where a field has an array there is a key for each of its values.
when { insert: "things", documents: [{ _id: 9, a: 1, b: [8, 9] }] }
then { n: 1 }
pipelines
  [{ $match: { a: 1 } }, { $group: { _id: null, n: { $sum: 1 }, s: { $sum: "$b" }, high: { $max: "$b" } } }] -> [{ _id: null, n: 6, s: -0.5, high: [8, 9] }]
