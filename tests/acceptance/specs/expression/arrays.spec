covers $arrayElemAt $arrayToObject $concatArrays $filter $first $firstN $in $indexOfArray $isArray $last $lastN $map $maxN $minN $objectToArray $range $reduce $reverseArray $setDifference $setEquals $setIntersection $setIsSubset $setUnion $size $slice $sortArray $zip
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $arrayElemAt: ["$a", 0] } -> 3
  { $arrayElemAt: ["$a", -1] } -> 2
  { $arrayElemAt: ["$a", 1.0] } -> 1
  { $arrayElemAt: ["$a", 9] } -> missing
  { $arrayElemAt: ["$n", 0] } -> null
  { $arrayElemAt: ["$a", "$gone"] } -> null
  { $arrayElemAt: ["$s", 0] } -> fails Location28689
  { $arrayElemAt: ["$a", "x"] } -> fails Location28690
  { $arrayElemAt: ["$a", 1.5] } -> fails Location28691
  { $first: "$a" } -> 3
  { $first: "$z" } -> missing
  { $first: "$n" } -> null
  { $first: "$s" } -> fails Location28689
  { $last: "$a" } -> 2
  { $last: "$gone" } -> null
  { $last: "$i" } -> fails Location28689
  { $firstN: { n: 2, input: "$a" } } -> [3, 1]
  { $firstN: { n: 9, input: "$a" } } -> [3, 1, 2]
  { $firstN: { n: 1, input: [null, 1] } } -> [null]
  { $firstN: { n: 2, input: "$n" } } -> fails Location5788200
  { $firstN: { n: 0, input: "$a" } } -> fails Location5787908
  { $firstN: { n: "x", input: "$a" } } -> fails Location5787902
  { $firstN: { n: 1.5, input: "$a" } } -> fails Location5787903
  { $firstN: { input: "$a" } } -> fails Location5787906
  { $firstN: { n: 1 } } -> fails Location5787907
  { $lastN: { n: 2, input: "$a" } } -> [1, 2]
  { $lastN: { n: 2, input: "$s" } } -> fails Location5788200
  { $maxN: { n: 2, input: "$a" } } -> [3, 2]
  { $maxN: { n: 3, input: [null, 1, "x"] } } -> ["x", 1]
  { $maxN: { n: 2, input: "$i" } } -> fails Location5788200
  { $minN: { n: 2, input: "$a" } } -> [1, 2]
  { $minN: { n: 2, input: "$z" } } -> []
  { $minN: { n: -1, input: "$a" } } -> fails Location5787908
values
  { $concatArrays: ["$a", [4], "$z"] } -> [3, 1, 2, 4]
  { $concatArrays: [] } -> []
  { $concatArrays: ["$a", "$n"] } -> null
  { $concatArrays: ["$a", "$i"] } -> fails Location28664
  { $reverseArray: "$a" } -> [2, 1, 3]
  { $reverseArray: "$z" } -> []
  { $reverseArray: "$gone" } -> null
  { $reverseArray: "$s" } -> fails Location34435
  { $size: "$a" } -> 3
  { $size: "$z" } -> 0
  { $size: [[1, [2, 3]]] } -> 2
  { $size: "$n" } -> fails Location17124
  { $size: "$gone" } -> fails Location17124
  { $isArray: "$a" } -> true
  { $isArray: ["$gone"] } -> false
  { $isArray: [[1]] } -> true
  { $isArray: "$o" } -> false
  { $in: [3, "$a"] } -> true
  { $in: [3.0, "$a"] } -> true
  { $in: ["$gone", [null]] } -> false
  { $in: [[3], "$a"] } -> false
  { $in: [3, "$n"] } -> fails Location40081
  { $indexOfArray: ["$a", 2] } -> 2
  { $indexOfArray: ["$a", 9] } -> -1
  { $indexOfArray: [[1, 2, 1], 1, 1] } -> 2
  { $indexOfArray: [[1, 2, 1], 1, 1, 2] } -> -1
  { $indexOfArray: ["$n", 2] } -> null
  { $indexOfArray: ["$s", 2] } -> fails Location40090
  { $indexOfArray: ["$a", 2, "x"] } -> fails Location40096
  { $indexOfArray: ["$a", 2, -1] } -> fails Location40097
  { $range: [0, 3] } -> [0, 1, 2]
  { $range: [5, 0, -2] } -> [5, 3, 1]
  { $range: [0, 3, -1] } -> []
  { $range: [0, 3.0] } -> [0, 1, 2]
  { $range: ["x", 3] } -> fails Location34443
  { $range: [0.5, 3] } -> fails Location34444
  { $range: [0, "$n"] } -> fails Location34445
  { $range: [0, 2.5] } -> fails Location34446
  { $range: [0, 3, "x"] } -> fails Location34447
  { $range: [0, 3, 0.5] } -> fails Location34448
  { $range: [0, 3, 0] } -> fails Location34449
values
  { $slice: ["$a", 2] } -> [3, 1]
  { $slice: ["$a", -2] } -> [1, 2]
  { $slice: ["$a", 0] } -> []
  { $slice: ["$a", 1, 1] } -> [1]
  { $slice: ["$a", -5, 2] } -> [3, 1]
  { $slice: ["$a", 5, 2] } -> []
  { $slice: ["$n", 2] } -> null
  { $slice: ["$a", "$gone"] } -> null
  { $slice: ["$s", 2] } -> fails Location28724
  { $slice: ["$a", "x"] } -> fails Location28725
  { $slice: ["$a", 1.5] } -> fails Location28726
  { $slice: ["$a", 0, "x"] } -> fails Location28727
  { $slice: ["$a", 0, 1.5] } -> fails Location28728
  { $slice: ["$a", 0, 0] } -> fails Location28729
  { $sortArray: { input: "$a", sortBy: 1 } } -> [1, 2, 3]
  { $sortArray: { input: [1, "x", null, 2.5], sortBy: -1 } } -> ["x", 2.5, 1, null]
  { $sortArray: { input: "$os", sortBy: { x: -1 } } } -> [{ x: 2 }, { x: 1 }, { y: 3 }]
  { $sortArray: { input: "$n", sortBy: 1 } } -> null
  { $sortArray: { input: "$s", sortBy: 1 } } -> fails Location2942504
  { $sortArray: { input: "$a" } } -> fails Location2942503
  { $sortArray: { sortBy: 1 } } -> fails Location2942502
  { $sortArray: { input: "$a", sortBy: 1, more: 1 } } -> fails Location2942501
  { $sortArray: 1 } -> fails Location2942500
values
  { $filter: { input: "$a", cond: { $gt: ["$$this", 1] } } } -> [3, 2]
  { $filter: { input: "$a", as: "e", cond: { $gt: ["$$e", 1] }, limit: 1 } } -> [3]
  { $filter: { input: "$a", cond: true, limit: "$n" } } -> [3, 1, 2]
  { $filter: { input: "$n", cond: true } } -> null
  { $filter: { input: "$i", cond: true } } -> fails Location28651
  { $filter: { input: "$a", cond: true, limit: 0 } } -> fails Location327392
  { $filter: { input: "$a", cond: true, limit: "x" } } -> fails Location327391
  { $filter: { cond: true } } -> fails Location28648
  { $filter: { input: "$a" } } -> fails Location28650
  { $filter: { input: "$a", cond: true, more: 1 } } -> fails Location28647
  { $filter: 1 } -> fails Location28646
  { $map: { input: "$a", as: "e", in: { $add: ["$$e", 1] } } } -> [4, 2, 3]
  { $map: { input: "$os", in: "$$this.x" } } -> [1, 2, null]
  { $map: { input: "$gone", in: 1 } } -> null
  { $map: { input: "$s", in: 1 } } -> fails Location16883
  { $map: { in: 1 } } -> fails Location16880
  { $map: { input: "$a" } } -> fails Location16882
  { $map: { input: "$a", in: 1, more: 1 } } -> fails Location16879
  { $map: 1 } -> fails Location16878
  { $reduce: { input: "$a", initialValue: 0, in: { $subtract: ["$$value", "$$this"] } } } -> -6
  { $reduce: { input: "$z", initialValue: "x", in: 1 } } -> "x"
  { $reduce: { input: "$n", initialValue: 0, in: 1 } } -> null
  { $reduce: { input: "$i", initialValue: 0, in: 1 } } -> fails Location40080
  { $reduce: { initialValue: 0, in: 1 } } -> fails Location40077
  { $reduce: { input: "$a", in: 1 } } -> fails Location40078
  { $reduce: { input: "$a", initialValue: 0 } } -> fails Location40079
  { $reduce: { input: "$a", initialValue: 0, in: 1, more: 1 } } -> fails Location40076
  { $reduce: 1 } -> fails Location40075
  { $zip: { inputs: ["$a", ["x", "y"]] } } -> [[3, "x"], [1, "y"]]
  { $zip: { inputs: [[1], ["x", "y"]], useLongestLength: true } } -> [[1, "x"], [null, "y"]]
  { $zip: { inputs: [[1], ["x", "y"]], useLongestLength: true, defaults: [0, 0] } } -> [[1, "x"], [0, "y"]]
  { $zip: { inputs: ["$a", "$n"] } } -> null
  { $zip: { inputs: ["$a", "$s"] } } -> fails Location34468
  { $zip: { inputs: [[1], [2]], defaults: [0, 0] } } -> fails Location34466
  { $zip: { inputs: [[1], [2]], useLongestLength: true, defaults: [0] } } -> fails Location34467
  { $zip: { inputs: 1 } } -> fails Location34461
  { $zip: { inputs: [[1]], defaults: 1 } } -> fails Location34462
  { $zip: { inputs: [[1]], useLongestLength: 1 } } -> fails Location34463
  { $zip: { inputs: [[1]], more: 1 } } -> fails Location34464
  { $zip: { useLongestLength: true } } -> fails Location34465
  { $zip: 1 } -> fails Location34460
values
  { $arrayToObject: [[["x", 1], ["y", 2]]] } -> { x: 1, y: 2 }
  { $arrayToObject: [[{ k: "x", v: 1 }, { k: "x", v: 2 }]] } -> { x: 2 }
  { $arrayToObject: "$z" } -> {}
  { $arrayToObject: "$n" } -> null
  { $arrayToObject: "$s" } -> fails Location40386
  { $arrayToObject: "$a" } -> fails Location40398
  { $arrayToObject: [[["x", 1, 2]]] } -> fails Location40397
  { $arrayToObject: [[[1, 1]]] } -> fails Location40395
  { $arrayToObject: [[["x", 1], { k: "y", v: 1 }]] } -> fails Location40396
  { $arrayToObject: [[{ k: "y", v: 1 }, ["x", 1]]] } -> fails Location40391
  { $arrayToObject: [[{ k: "y" }]] } -> fails Location40392
  { $arrayToObject: [[{ k: "y", w: 1 }]] } -> fails Location40393
  { $arrayToObject: [[{ k: 1, v: 1 }]] } -> fails Location40394
  { $objectToArray: "$o" } -> [{ k: "x", v: 1 }, { k: "y", v: { z: 2 } }]
  { $objectToArray: {} } -> []
  { $objectToArray: "$gone" } -> null
  { $objectToArray: "$a" } -> fails Location40390
# The order of a set is not promised; here it is that of the first occurrences.
values
  { $setUnion: ["$a", [2, 9]] } -> [1, 2, 3, 9]
  { $setUnion: [] } -> []
  { $setUnion: ["$a", "$n"] } -> null
  { $setUnion: ["$a", "$s"] } -> fails Location17043
  { $setIntersection: ["$a", [2.0, 9, 3]] } -> [2, 3]
  { $setIntersection: ["$a", [[2]]] } -> []
  { $setIntersection: ["$a", "$gone"] } -> null
  { $setIntersection: ["$a", "$i"] } -> fails Location17047
  { $setDifference: ["$a", [1, 1]] } -> [3, 2]
  { $setDifference: [[1, 1, 2], [2]] } -> [1]
  { $setDifference: ["$a", "$n"] } -> null
  { $setDifference: ["$s", "$a"] } -> fails Location17048
  { $setDifference: ["$a", "$s"] } -> fails Location17049
  { $setEquals: ["$a", [1, 2, 3, 3]] } -> true
  { $setEquals: ["$a", [1, 2], "$a"] } -> false
  { $setEquals: ["$a", "$n"] } -> fails Location17044
  { $setEquals: ["$a"] } -> fails Location17045
  { $setIsSubset: [[1, 1], "$a"] } -> true
  { $setIsSubset: ["$a", [1]] } -> false
  { $setIsSubset: ["$z", "$z"] } -> true
  { $setIsSubset: ["$n", "$a"] } -> fails Location17046
  { $setIsSubset: ["$a", "$n"] } -> fails Location17042
