# Windows by range, over numbers and over time, and what only windows know.
covers $setWindowFields $covariancePop $covarianceSamp $derivative $expMovingAvg $integral $linearFill $locf
given things
  { _id: 1, x: 1, y: 1 }
  { _id: 2, x: 2, y: 3 }
  { _id: 3, x: 2.5, y: 5 }
  { _id: 4, x: 4, y: 4 }
  { _id: 5, x: 4, y: 8 }
given times
  { _id: 1, at: { $date: "2024-01-31T00:00:00Z" }, v: 10 }
  { _id: 2, at: { $date: "2024-01-31T00:30:00Z" }, v: 12 }
  { _id: 3, at: { $date: "2024-01-31T02:00:00Z" }, v: 18 }
  { _id: 4, at: { $date: "2024-02-29T00:00:00Z" }, v: null }
  { _id: 5, at: { $date: "2024-03-31T00:00:00Z" }, v: 30 }

when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { near: { $sum: "$y", window: { range: [-1, 1] } }, upTo: { $sum: "$y", window: { range: ["unbounded", 0] } }, from: { $sum: "$y", window: { range: [0.5, "unbounded"] } }, none: { $push: "$_id", window: { range: [10, 20] } } } } }, { $sort: { _id: 1 } }, { $project: { x: 0, y: 0 } }], cursor: {} }
docs
  { _id: 1, near: 4, upTo: 1, from: 20, none: [] }
  { _id: 2, near: 9, upTo: 4, from: 17, none: [] }
  { _id: 3, near: 8, upTo: 9, from: 12, none: [] }
  { _id: 4, near: 12, upTo: 21, from: 0, none: [] }
  { _id: 5, near: 12, upTo: 21, from: 0, none: [] }
when { aggregate: "times", pipeline: [{ $setWindowFields: { sortBy: { at: 1 }, output: { hour: { $push: "$_id", window: { range: [-1, "current"], unit: "hour" } }, month: { $push: "$_id", window: { range: [-1, 0], unit: "month" } }, later: { $min: "$_id", window: { range: [1, "unbounded"], unit: "quarter" } } } } }, { $sort: { _id: 1 } }, { $project: { at: 0, v: 0 } }], cursor: {} }
docs
  { _id: 1, hour: [1], month: [1], later: null }
  { _id: 2, hour: [1, 2], month: [1, 2], later: null }
  { _id: 3, hour: [3], month: [1, 2, 3], later: null }
  { _id: 4, hour: [4], month: [1, 2, 3, 4], later: null }
  { _id: 5, hour: [5], month: [4, 5], later: null }

# Slopes and areas
when { aggregate: "times", pipeline: [{ $match: { _id: { $lt: 4 } } }, { $setWindowFields: { sortBy: { at: 1 }, output: { perHour: { $derivative: { input: "$v", unit: "hour" }, window: { documents: [-1, 0] } }, area: { $integral: { input: "$v", unit: "hour" }, window: { documents: ["unbounded", "current"] } } } } }, { $sort: { _id: 1 } }, { $project: { perHour: 1, area: 1 } }], cursor: {} }
docs
  { _id: 1, perHour: null, area: 0 }
  { _id: 2, perHour: 3.9999999999999996, area: 5.5 }
  { _id: 3, perHour: 3.9999999999999996, area: 28 }
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { d: { $derivative: { input: "$y" }, window: { documents: ["unbounded", "unbounded"] } }, a: { $integral: { input: "$y" } } } } }, { $match: { _id: 1 } }, { $project: { d: 1, a: 1 } }], cursor: {} }
docs
  { _id: 1, d: { $numberDouble: "2.3333333333333335" }, a: 10.75 }
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1, _id: 1 }, output: { pop: { $covariancePop: ["$x", "$y"], window: { documents: ["unbounded", "current"] } }, samp: { $covarianceSamp: ["$x", "$y"], window: { documents: ["unbounded", "current"] } } } } }, { $match: { _id: { $lt: 3 } } }, { $sort: { _id: 1 } }, { $project: { pop: 1, samp: 1 } }], cursor: {} }
docs
  { _id: 1, pop: 0, samp: null }
  { _id: 2, pop: 0.5, samp: 1 }

# Averages that forget, and gaps that are filled
when { aggregate: "times", pipeline: [{ $setWindowFields: { sortBy: { at: 1 }, output: { e: { $expMovingAvg: { input: "$v", N: 3 } }, f: { $expMovingAvg: { input: "$v", alpha: 0.25 } }, l: { $locf: "$v" } } } }, { $sort: { _id: 1 } }, { $project: { e: 1, f: 1, l: 1 } }], cursor: {} }
docs
  { _id: 1, e: 10, f: 10, l: 10 }
  { _id: 2, e: 11, f: 10.5, l: 12 }
  { _id: 3, e: 14.5, f: 12.375, l: 18 }
  { _id: 4, e: 14.5, f: 12.375, l: 18 }
  { _id: 5, e: 22.25, f: 16.78125, l: 30 }
when { aggregate: "times", pipeline: [{ $match: { _id: { $gte: 3 } } }, { $set: { p: { $switch: { branches: [{ case: { $eq: ["$_id", 3] }, then: 0 }, { case: { $eq: ["$_id", 4] }, then: 1 }], default: 4 } } } }, { $setWindowFields: { sortBy: { p: 1 }, output: { l: { $linearFill: "$v" } } } }, { $sort: { _id: 1 } }, { $project: { l: 1 } }], cursor: {} }
docs
  { _id: 3, l: 18 }
  { _id: 4, l: 21 }
  { _id: 5, l: 30 }

# Wrong ones
when { aggregate: "things", pipeline: [{ $setWindowFields: { output: { r: { $sum: "$y", window: { range: [-1, 1] } } } } }], cursor: {} }
fails Location5339902
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: -1 }, output: { r: { $sum: "$y", window: { range: [-1, 1] } } } } }], cursor: {} }
fails Location8947401
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $sum: "$y", window: { range: [1, -1] } } } } }], cursor: {} }
fails Location5339900
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $sum: "$y", window: { range: [-1, 1], documents: [0, 0] } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $sum: "$y", window: { range: [-1, 1], unit: "hour" } } } } }], cursor: {} }
fails Location5429513
when { aggregate: "times", pipeline: [{ $setWindowFields: { sortBy: { at: 1 }, output: { r: { $sum: "$v", window: { range: [-1, 1] } } } } }], cursor: {} }
fails Location5429413
when { aggregate: "times", pipeline: [{ $setWindowFields: { sortBy: { at: 1 }, output: { r: { $sum: "$v", window: { range: [-1, 1], unit: "age" } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "times", pipeline: [{ $setWindowFields: { sortBy: { at: 1 }, output: { r: { $derivative: { input: "$v" }, window: { documents: [-1, 0] } } } } }], cursor: {} }
fails Location5624901
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $derivative: { input: "$y", unit: "hour" }, window: { documents: [-1, 0] } } } } }], cursor: {} }
fails Location5624900
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $derivative: { input: "$y" } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $integral: { input: "$y", unit: "month" } } } } }], cursor: {} }
fails Location5490710
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $expMovingAvg: { input: "$y" } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $expMovingAvg: { input: "$y", alpha: 1 } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $setWindowFields: { sortBy: { x: 1 }, output: { r: { $linearFill: "$y" } } } }], cursor: {} }
fails Location6050106
