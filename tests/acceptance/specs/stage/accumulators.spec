covers $addToSet $avg $count $first $last $max $mergeObjects $min $push $stdDevPop $stdDevSamp $sum
# Accumulators pass over what is no number, and take null and missing as their own rules say.
given things
  { _id: 1, k: "a", n: 2, o: { x: 1 } }
  { _id: 2, k: "a", n: 4, o: { y: 2 } }
  { _id: 3, k: "a", n: "text" }
  { _id: 4, k: "b", n: null }
  { _id: 5, k: "b" }
  { _id: 6, k: "c", n: [1, 2] }

when { aggregate: "things", pipeline: [{ $group: { _id: "$k", sum: { $sum: "$n" }, avg: { $avg: "$n" }, min: { $min: "$n" }, max: { $max: "$_id" }, c: { $count: {} } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", sum: 6, avg: 3, min: 2, max: 3, c: 3 }
  { _id: "b", sum: 0, avg: null, min: null, max: 5, c: 2 }
  { _id: "c", sum: 0, avg: null, min: [1, 2], max: 6, c: 1 }

when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: "$k", first: { $first: "$n" }, last: { $last: "$_id" }, all: { $push: "$_id" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", first: 2, last: 3, all: [1, 2, 3] }
  { _id: "b", first: null, last: 5, all: [4, 5] }
  { _id: "c", first: [1, 2], last: 6, all: [6] }

when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: null, o: { $mergeObjects: "$o" }, pop: { $stdDevPop: "$n" }, samp: { $stdDevSamp: { $cond: [{ $eq: ["$_id", 1] }, 1, null] } } } }], cursor: {} }
docs
  { _id: null, o: { x: 1, y: 2 }, pop: 1, samp: null }

when { aggregate: "things", pipeline: [{ $group: { _id: null, set: { $addToSet: "$k" } } }, { $project: { _id: 0, n: { $size: "$set" } } }], cursor: {} }
docs
  { n: 3 }

when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $average: "$n" } } }], cursor: {} }
fails Location15952
when { aggregate: "things", pipeline: [{ $group: { _id: null, x: 5 } }], cursor: {} }
fails Location40234
when { aggregate: "things", pipeline: [{ $group: { _id: null, o: { $mergeObjects: "$k" } } }], cursor: {} }
fails Location5911200
