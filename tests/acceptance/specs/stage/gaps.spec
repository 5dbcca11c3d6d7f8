covers $densify $fill
given things
  { _id: 1, k: "a", x: 1, n: 10 }
  { _id: 2, k: "a", x: 2, n: null }
  { _id: 3, k: "a", x: 4, n: 40 }
  { _id: 4, k: "b", x: 3 }
  { _id: 5, k: "b", x: 5, n: 7 }

when { aggregate: "things", pipeline: [{ $fill: { partitionBy: "$k", sortBy: { x: 1 }, output: { n: { method: "locf" } } } }, { $sort: { _id: 1 } }, { $project: { n: 1 } }], cursor: {} }
docs
  { _id: 1, n: 10 }
  { _id: 2, n: 10 }
  { _id: 3, n: 40 }
  { _id: 4, n: null }
  { _id: 5, n: 7 }
when { aggregate: "things", pipeline: [{ $match: { k: "a" } }, { $fill: { sortBy: { x: 1 }, output: { n: { method: "linear" }, m: { value: "$x" } } } }, { $sort: { _id: 1 } }, { $project: { n: 1, m: 1 } }], cursor: {} }
docs
  { _id: 1, n: 10, m: 1 }
  { _id: 2, n: 20.0, m: 2 }
  { _id: 3, n: 40, m: 4 }
when { aggregate: "things", pipeline: [{ $fill: { output: { n: { value: 0 } } } }, { $sort: { _id: 1 } }, { $match: { n: 0 } }, { $project: { n: 1 } }], cursor: {} }
docs
  { _id: 2, n: 0 }
  { _id: 4, n: 0 }
when { aggregate: "things", pipeline: [{ $fill: { output: { n: { method: "linear" } } } }], cursor: {} }
fails Location605001
when { aggregate: "things", pipeline: [{ $fill: { sortBy: { x: 1 } } }], cursor: {} }
fails IDLFailedToParse

when { aggregate: "things", pipeline: [{ $project: { _id: 0, k: 1, x: 1 } }, { $densify: { field: "x", partitionByFields: ["k"], range: { step: 1, bounds: "partition" } } }, { $sort: { k: 1, x: 1 } }], cursor: {} }
docs
  { k: "a", x: 1 }
  { k: "a", x: 2 }
  { k: "a", x: 3 }
  { k: "a", x: 4 }
  { k: "b", x: 3 }
  { k: "b", x: 4 }
  { k: "b", x: 5 }
when { aggregate: "things", pipeline: [{ $densify: { field: "x", range: { step: 2, bounds: [0, 5] } } }, { $match: { _id: null } }, { $sort: { x: 1 } }], cursor: {} }
docs
  { x: 0 }
when { aggregate: "things", pipeline: [{ $densify: { field: "x", partitionByFields: ["k"], range: { step: 1, bounds: "full" } } }, { $count: "n" }], cursor: {} }
docs
  { n: 10 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $replaceWith: { t: { $dateFromString: { dateString: "2024-01-31" } } } }, { $densify: { field: "t", range: { step: 1, unit: "day", bounds: [{ $date: "2024-01-30T00:00:00Z" }, { $date: "2024-02-02T00:00:00Z" }] } } }, { $count: "n" }], cursor: {} }
docs
  { n: 3 }
when { aggregate: "things", pipeline: [{ $densify: { field: "x", range: { step: 1, bounds: [6, 1000000000] } } }, { $skip: 5 }, { $limit: 2 }], cursor: {} }
docs
  { x: 6 }
  { x: 7 }
when { aggregate: "things", pipeline: [{ $densify: { field: "k", range: { step: 1, bounds: "full" } } }], cursor: {} }
fails Location5733201
when { aggregate: "things", pipeline: [{ $densify: { field: "x", range: { step: 0, bounds: "full" } } }], cursor: {} }
fails Location5733401
when { aggregate: "things", pipeline: [{ $densify: { field: "x" } }], cursor: {} }
fails IDLFailedToParse
differs Months in $densify
when { aggregate: "things", pipeline: [{ $limit: 1 }, { $replaceWith: { t: [{ $date: "2023-01-31T00:00:00Z" }, { $date: "2023-02-28T00:00:00Z" }, { $date: "2023-04-30T00:00:00Z" }] } }, { $unwind: "$t" }, { $densify: { field: "t", range: { step: 1, unit: "month", bounds: "full" } } }, { $project: { day: { $dateToString: { date: "$t", format: "%m-%d" } } } }], cursor: {} }
docs
  { day: "01-31" }
  { day: "02-28" }
  { day: "03-31" }
  { day: "04-30" }
