covers $addToSet $avg $bottom $bottomN $count $first $firstN $last $lastN $max $maxN $median $mergeObjects $min $minN $percentile $push $stdDevPop $stdDevSamp $sum $top $topN
given things
  { _id: 1, i: 1, d: 0.1, m: NumberDecimal("0.1"), x: 5, s: "b", a: [1, 2], o: { p: 1 }, t: ISODate("2024-01-01T00:00:00Z") }
  { _id: 2, i: 2, d: 0.2, m: NumberDecimal("0.2"), x: "five", s: "a", a: [3], o: { q: 2 }, t: ISODate("2024-01-03T00:00:00Z") }
  { _id: 3, i: 3, d: 0.3, m: NumberDecimal("0.3"), x: null, s: "B", a: [], o: null, t: ISODate("2024-01-02T00:00:00Z") }
  { _id: 4, i: 4, d: 0.4, m: NumberDecimal("0.4") }
groups
  { $sum: "$i" } -> 10
  { $sum: "$d" } -> 1.0
  { $sum: "$m" } -> NumberDecimal("1.0")
  { $sum: 1 } -> 4
  { $sum: NumberLong(1) } -> NumberLong(4)
  { $sum: 2147483647 } -> NumberLong(8589934588)
  { $sum: NumberLong("9223372036854775807") } -> 36893488147419103228.0
  { $sum: "$x" } -> 5
  { $sum: "$a" } -> 0
  { $sum: "$gone" } -> 0
  { $sum: { $cond: [{ $eq: ["$_id", 1] }, NaN, 1] } } -> NaN
  { $count: {} } -> 4
  { $count: 1 } -> fails TypeMismatch
  { $avg: "$i" } -> 2.5
  { $avg: "$x" } -> 5.0
  { $avg: "$m" } -> NumberDecimal("0.25")
  { $avg: "$s" } -> null
  { $stdDevPop: "$i" } -> 1.118033988749895
  { $stdDevPop: "$x" } -> 0.0
  { $stdDevPop: "$gone" } -> null
  { $stdDevSamp: "$i" } -> 1.2909944487358056
  { $stdDevSamp: "$x" } -> null
groups
  { $max: "$i" } -> 4
  { $max: "$x" } -> "five"
  { $max: "$t" } -> ISODate("2024-01-03T00:00:00Z")
  { $max: "$gone" } -> null
  { $max: "$a" } -> [3]
  { $min: "$x" } -> 5
  { $min: "$s" } -> "B"
  { $min: "$gone" } -> null
  { $maxN: { input: "$i", n: 2 } } -> [4, 3]
  { $maxN: { input: "$x", n: 9 } } -> ["five", 5]
  { $minN: { input: "$s", n: 2 } } -> ["B", "a"]
  { $minN: { input: "$i", n: 0 } } -> fails Location7548606
  { $minN: { input: "$i" } } -> fails Location5787906
  { $minN: { n: 1 } } -> fails Location5787907
  { $minN: 1 } -> fails Location5787900
  { $first: "$i" } -> 1
  { $first: "$gone" } -> null
  { $last: "$i" } -> 4
  { $last: "$s" } -> null
  { $firstN: { input: "$s", n: 2 } } -> ["b", "a"]
  { $lastN: { input: "$s", n: 2 } } -> ["B", null]
  { $firstN: { input: "$s", n: "x" } } -> fails Location7548606
groups
  { $top: { sortBy: { i: -1 }, output: "$d" } } -> 0.4
  { $top: { sortBy: { s: 1 }, output: ["$s", "$i"] } } -> [null, 4]
  { $topN: { n: 2, sortBy: { i: -1 }, output: "$i" } } -> [4, 3]
  { $bottom: { sortBy: { i: -1 }, output: "$i" } } -> 1
  { $bottomN: { n: 2, sortBy: { i: 1 }, output: "$i" } } -> [3, 4]
  { $bottomN: { n: 2, sortBy: { i: 1 }, output: "$gone" } } -> [null, null]
  { $top: { output: "$i" } } -> fails Location5788005
  { $top: { sortBy: { i: 1 } } } -> fails Location5788004
  { $topN: { sortBy: { i: 1 }, output: "$i" } } -> fails Location5788003
  { $top: 1 } -> fails Location5788001
  { $push: "$i" } -> [1, 2, 3, 4]
  { $push: "$x" } -> [5, "five", null]
  { $push: { a: "$i", b: "$gone" } } -> [{ a: 1 }, { a: 2 }, { a: 3 }, { a: 4 }]
  { $push: "$gone" } -> []
  { $addToSet: { $mod: ["$i", 1] } } -> [0]
  { $addToSet: "$gone" } -> []
  { $mergeObjects: "$o" } -> { p: 1, q: 2 }
  { $mergeObjects: "$gone" } -> {}
  { $mergeObjects: "$i" } -> fails Location5911200
  { $median: { input: "$i", method: "approximate" } } -> 2.0
  { $median: { input: "$s", method: "approximate" } } -> null
  { $percentile: { input: "$i", p: [0.1, 0.5, 0.9], method: "approximate" } } -> [1.0, 2.0, 4.0]
  { $percentile: { input: "$gone", p: [0.5], method: "approximate" } } -> [null]
  { $percentile: { input: "$i", p: [2], method: "approximate" } } -> fails Location7750303
  { $percentile: { input: "$i", p: [0.5], method: "exact" } } -> fails BadValue
  { $what: "$i" } -> fails Location15952
  { $sum: "$i", $avg: "$i" } -> fails Location40238
  5 -> fails Location40234
