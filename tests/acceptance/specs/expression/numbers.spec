covers $acosh $asinh $atanh $binarySize $bitAnd $bitNot $bitOr $bitXor $cosh $maxN $median $minN $percentile $sinh $tanh $toUUID
given things
  { _id: 1, n: 6, l: [3, null, 8, 5], s: "aé" }
  { _id: 2, n: null, l: [] }
  { _id: 3 }

when { aggregate: "things", pipeline: [{ $project: { and: { $bitAnd: ["$n", 3] }, or: { $bitOr: ["$n", 1] }, xor: { $bitXor: ["$n", 3] }, not: { $bitNot: "$n" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1, and: 2, or: 7, xor: 5, not: -7 }
  { _id: 2, and: null, or: null, xor: null, not: null }
  { _id: 3, and: null, or: null, xor: null, not: null }
when { aggregate: "things", pipeline: [{ $match: { _id: { $lt: 3 } } }, { $project: { max: { $maxN: { input: "$l", n: 2 } }, min: { $minN: { input: "$l", n: 2 } }, m: { $median: { input: "$l", method: "approximate" } }, size: { $binarySize: "$s" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1, max: [8, 5], min: [3, 5], m: 5.0, size: 3 }
  { _id: 2, max: [], min: [], m: null, size: null }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $project: { a: { $sinh: 0 }, b: { $cosh: 0 }, c: { $tanh: 0 }, d: { $asinh: 0 }, e: { $acosh: 1 }, f: { $atanh: 0 }, g: { $binarySize: { $toUUID: "12345678-1234-1234-1234-123456789abc" } }, p: { $percentile: { input: [1, 2, 3, 4], p: [0.5], method: "approximate" } } } }], cursor: {} }
docs
  { _id: 1, a: 0.0, b: 1.0, c: 0.0, d: 0.0, e: 0.0, f: 0.0, g: 16, p: [2.0] }

when { aggregate: "things", pipeline: [{ $project: { x: { $bitAnd: [1.5, 1] } } }], cursor: {} }
fails TypeMismatch
when { aggregate: "things", pipeline: [{ $project: { x: { $acosh: 0 } } }], cursor: {} }
fails Location50989
when { aggregate: "things", pipeline: [{ $project: { x: { $binarySize: 5 } } }], cursor: {} }
fails Location51276
when { aggregate: "things", pipeline: [{ $project: { x: { $toUUID: "no" } } }], cursor: {} }
fails ConversionFailure
