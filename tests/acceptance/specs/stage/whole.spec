covers $group $sort $limit $skip $count $sortByCount $sample $documents
given things
  { _id: 1, k: "a", n: 3 }
  { _id: 2, k: "b", n: null }
  { _id: 3, k: "a", n: 5 }
  { _id: 4, n: [1, 2] }
  { _id: 5, k: null, n: 1.5 }

when { aggregate: "things", pipeline: [{ $group: { _id: "$k", c: { $sum: 1 }, total: { $sum: "$n" }, top: { $max: "$_id" }, mean: { $avg: "$n" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: null, c: 2, total: 1.5, top: 5, mean: 1.5 }
  { _id: "a", c: 2, total: 8, top: 3, mean: 4.0 }
  { _id: "b", c: 1, total: 0, top: 2, mean: null }

when { aggregate: "things", pipeline: [{ $sort: { _id: -1 } }, { $skip: 1 }, { $limit: 2 }, { $project: { _id: 1 } }], cursor: {} }
docs
  { _id: 4 }
  { _id: 3 }

when { aggregate: "things", pipeline: [{ $match: { k: "a" } }, { $count: "how" }], cursor: {} }
docs
  { how: 2 }
when { aggregate: "things", pipeline: [{ $match: { k: "zzz" } }, { $count: "how" }], cursor: {} }
docs

when { aggregate: "things", pipeline: [{ $match: { k: { $type: "string" } } }, { $sortByCount: "$k" }], cursor: {} }
docs
  { _id: "a", count: 2 }
  { _id: "b", count: 1 }

when { aggregate: "things", pipeline: [{ $sample: { size: 100 } }, { $count: "n" }], cursor: {} }
docs
  { n: 5 }

when { aggregate: "things", pipeline: [{ $group: { _id: null, list: { $push: "$n" } } }, { $project: { _id: 0, size: { $size: "$list" } } }], cursor: {} }
docs
  { size: 5 }

when { aggregate: 1, pipeline: [{ $documents: [{ x: 1 }, { x: 2 }] }, { $match: { x: 2 } }], cursor: {} }
docs
  { x: 2 }
when { explain: { aggregate: 1, pipeline: [{ $documents: [{ x: 1 }] }], cursor: {} }, verbosity: "queryPlanner" }
then { ok: 1 }

when { aggregate: "things", pipeline: [{ $limit: 0 }], cursor: {} }
fails Location15958
when { aggregate: "things", pipeline: [{ $skip: -1 }], cursor: {} }
fails Location5107200
when { aggregate: "things", pipeline: [{ $group: { c: { $sum: 1 } } }], cursor: {} }
fails Location15955
when { aggregate: "things", pipeline: [{ $sort: {} }], cursor: {} }
fails Location15976
when { aggregate: "things", pipeline: [{ $count: "" }], cursor: {} }
fails Location40157
when { aggregate: "things", pipeline: [{ $sample: { size: "x" } }], cursor: {} }
fails Location28746
