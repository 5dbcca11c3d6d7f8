covers $covariancePop $covarianceSamp $denseRank $derivative $documentNumber $expMovingAvg $integral $linearFill $locf $rank $shift
given things
  { _id: 1, n: 1, m: 10, g: "a", t: ISODate("2024-01-01T00:00:00Z") }
  { _id: 2, n: 3, m: 20, g: "b", t: ISODate("2024-01-01T01:00:00Z") }
  { _id: 3, n: 3, g: "a", t: ISODate("2024-01-01T02:00:00Z") }
  { _id: 4, n: 6, m: null, g: "b", t: ISODate("2024-01-01T04:00:00Z") }
  { _id: 5, n: 10, m: 50, g: "a", t: ISODate("2024-01-02T00:00:00Z") }
windows
  { $sum: "$n" } -> [23, 23, 23, 23, 23]
  { $sum: "$n", window: { documents: ["unbounded", "current"] } } -> [1, 4, 7, 13, 23]
  { $sum: "$n", window: { documents: [-1, 1] } } -> [4, 7, 12, 19, 16]
  { $sum: "$n", window: { documents: [1, 2] } } -> [6, 9, 16, 10, 0]
  { $sum: "$n", window: { range: [-1, 0] } } -> [1, 4, 6, 9, 16]
  { $sum: "$n" } | { partitionBy: "$g" } -> [14, 9, 14, 9, 14]
  { $avg: "$m", window: { documents: [-1, 0] } } -> [10.0, 15.0, 20.0, null, 50.0]
  { $min: "$n", window: { documents: [0, "unbounded"] } } -> [1, 3, 3, 6, 10]
  { $max: "$n", window: { documents: [-1, 0] } } -> [1, 3, 3, 6, 10]
  { $push: "$n", window: { documents: [-1, 0] } } -> [[1], [1, 3], [3, 3], [3, 6], [6, 10]]
  { $count: {}, window: { documents: [-1, 1] } } -> [2, 3, 3, 3, 2]
  { $first: "$n", window: { documents: [1, 2] } } -> [3, 3, 6, 10, null]
  { $stdDevPop: "$n", window: { documents: [-1, 0] } } -> [0, 1.0, 0.0, 1.5, 2.0]
windows
  { $documentNumber: {} } -> [1, 2, 3, 4, 5]
  { $rank: {} } | { sortBy: { n: 1 } } -> [1, 2, 2, 4, 5]
  { $denseRank: {} } | { sortBy: { n: 1 } } -> [1, 2, 2, 3, 4]
  { $rank: {} } | { sortBy: { n: -1 } } -> [5, 3, 3, 2, 1]
  { $shift: { output: "$n", by: 1 } } -> [3, 3, 6, 10, null]
  { $shift: { output: "$n", by: -2, default: 0 } } -> [0, 0, 1, 3, 3]
  { $shift: { output: "$n", by: 1 } } | { partitionBy: "$g" } -> [3, 6, 10, null, null]
  { $locf: "$m" } -> [10, 20, 20, 20, 50]
  { $linearFill: "$m" } -> [10, 20, 30.0, 40.0, 50]
  { $expMovingAvg: { input: "$n", N: 3 } } -> [1.0, 2.0, 2.5, 4.25, 7.125]
  { $expMovingAvg: { input: "$n", alpha: 0.5 } } -> [1.0, 2.0, 2.5, 4.25, 7.125]
  { $covariancePop: ["$_id", "$n"], window: { documents: ["unbounded", "current"] } } -> [0.0, 0.5, 0.6666666666666666, 1.875, 4.2]
  differs Sliding window statistics
  { $covarianceSamp: ["$_id", "$n"], window: { documents: [-1, 0] } } -> [null, 1.0, 0.0, 1.5, 2.0]
  { $derivative: { input: "$n" }, window: { documents: [-1, 0] } } -> [null, 2.0, 0.0, 3.0, 4.0]
  { $derivative: { input: "$n", unit: "hour" }, window: { documents: [-1, 0] } } | { sortBy: { t: 1 } } -> [null, 1.9999999999999998, 0.0, 1.5, 0.19999999999999998]
  { $integral: { input: "$n" }, window: { documents: ["unbounded", "current"] } } -> [0, 2.0, 5.0, 9.5, 17.5]
windows
  { $rank: {}, window: { documents: [0, 1] } } -> fails Location5371601
  { $rank: 1 } -> fails Location5371603
  { $shift: { output: "$n" } } -> fails FailedToParse
  { $sum: "$n", window: { documents: [1, -1] } } -> fails Location5339900
  { $sum: "$n", window: { documents: [1] } } -> fails FailedToParse
  { $sum: "$n", window: { documents: [0.5, 1] } } -> fails FailedToParse
  { $sum: "$n", window: { what: [0, 1] } } -> fails FailedToParse
  { $what: "$n" } -> fails FailedToParse
  { $expMovingAvg: { input: "$n", N: 3, alpha: 0.5 } } -> fails FailedToParse
  { $expMovingAvg: { input: "$n", alpha: 2 } } -> fails FailedToParse
