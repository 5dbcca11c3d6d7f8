covers $match $project $addFields $set $unset $replaceRoot $replaceWith $unwind
given things
  { _id: 1, a: 1, list: [1, 2], sub: { x: 1 } }
  { _id: 2, a: null, list: [] }
  { _id: 3 }

when { aggregate: "things", pipeline: [{ $match: { a: 1 } }, { $project: { a: 1, double: { $multiply: ["$a", 2] } } }], cursor: {} }
docs
  { _id: 1, a: 1, double: 2 }

when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $project: { list: 0, sub: 0 } }], cursor: {} }
docs
  { _id: 1, a: 1 }
  { _id: 2, a: null }
  { _id: 3 }

when { aggregate: "things", pipeline: [{ $match: { _id: { $gte: 2 } } }, { $sort: { _id: 1 } }, { $addFields: { b: "$a", c: "$nothing" } }, { $unset: "list" }], cursor: {} }
docs
  { _id: 2, a: null, b: null }
  { _id: 3 }

when { aggregate: "things", pipeline: [{ $match: { _id: 3 } }, { $set: { "s.t": 5 } }], cursor: {} }
docs
  { _id: 3, s: { t: 5 } }

when { aggregate: "things", pipeline: [{ $unwind: "$list" }, { $project: { list: 1 } }, { $sort: { list: 1 } }], cursor: {} }
docs
  { _id: 1, list: 1 }
  { _id: 1, list: 2 }

when { aggregate: "things", pipeline: [{ $unwind: { path: "$list", preserveNullAndEmptyArrays: true, includeArrayIndex: "i" } }, { $project: { list: 1, i: 1 } }, { $sort: { _id: 1, i: 1 } }], cursor: {} }
docs
  { _id: 1, list: 1, i: 0 }
  { _id: 1, list: 2, i: 1 }
  { _id: 2, i: null }
  { _id: 3, i: null }

when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $replaceRoot: { newRoot: "$sub" } }], cursor: {} }
docs
  { x: 1 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $replaceWith: { y: "$a" } }], cursor: {} }
docs
  { y: 1 }

when { aggregate: "things", pipeline: [{ $replaceRoot: { newRoot: "$a" } }], cursor: {} }
fails Location40228
when { aggregate: "things", pipeline: [{ $unwind: "list" }], cursor: {} }
fails Location28818
when { aggregate: "things", pipeline: [{ $match: 5 }], cursor: {} }
fails Location15959
when { aggregate: "things", pipeline: [{ $project: { a: 1, b: 0 } }], cursor: {} }
fails Location31254
when { aggregate: "things", pipeline: [{ $melt: {} }], cursor: {} }
fails Location40324
