covers $allElementsTrue $and $anyElementTrue $cmp $cond $eq $gt $gte $ifNull $lt $lte $ne $not $or $switch
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $eq: ["$i", 5.0] } -> true
  { $eq: ["$m", 1.5] } -> true
  { $eq: ["$n", "$gone"] } -> false
  { $eq: ["$nan", NaN] } -> true
  { $eq: ["$neg", 0] } -> true
  { $eq: ["$a", [3, 1, 2]] } -> true
  { $eq: ["$a", 3] } -> false
  { $eq: ["$o", { y: { z: 2 }, x: 1 }] } -> false
  { $eq: [1] } -> fails Location16020
  { $ne: ["$i", 5] } -> false
  { $ne: ["$gone", null] } -> true
  { $cmp: ["$i", 6] } -> -1
  { $cmp: ["$i", 5.0] } -> 0
  { $cmp: ["$s", "$i"] } -> 1
  { $cmp: ["$gone", "$n"] } -> -1
  { $cmp: ["$b", "$id"] } -> 1
  { $cmp: ["$t", "$ts"] } -> -1
  { $cmp: ["$a", "$o"] } -> 1
  { $gt: ["$n", "$min"] } -> true
  { $gt: ["$max", "$inf"] } -> true
  { $gt: [-Infinity, "$nan"] } -> true
  { $gte: ["$i", 5] } -> true
  { $gte: ["$gone", null] } -> false
  { $lt: ["$gone", null] } -> true
  { $lt: ["$a", [3, 2]] } -> true
  { $lte: ["$i", 4] } -> false
  { $lte: ["$o", { x: 1, y: { z: 2 } }] } -> true
values
  { $and: [] } -> true
  { $and: [1, "x", "$z"] } -> true
  { $and: ["$b", 0] } -> false
  { $and: ["$gone"] } -> false
  { $and: ["$nan"] } -> true
  { $and: "$b" } -> true
  { $or: [] } -> false
  { $or: [0, "$n", "$gone", false] } -> false
  { $or: [0, "$e"] } -> true
  { $not: ["$i"] } -> false
  { $not: "$n" } -> true
  { $not: [[false]] } -> false
  { $not: ["$neg"] } -> true
  { $not: [1, 2] } -> fails Location16020
  { $allElementsTrue: ["$a"] } -> true
  { $allElementsTrue: "$a" } -> true
  { $allElementsTrue: [[1, null]] } -> false
  { $allElementsTrue: ["$z"] } -> true
  { $allElementsTrue: ["$n"] } -> fails Location17040
  { $anyElementTrue: [[0, 1]] } -> true
  { $anyElementTrue: ["$z"] } -> false
  { $anyElementTrue: ["$gone"] } -> fails Location17041
values
  { $cond: ["$b", 1, 2] } -> 1
  { $cond: ["$gone", 1, 2] } -> 2
  { $cond: { if: "$z", then: "yes", else: "no" } } -> "yes"
  { $cond: [true, "$gone", 1] } -> missing
  { $cond: [true, 1, { $divide: [1, "$neg"] }] } -> 1
  { $cond: [1, 2] } -> fails Location16020
  { $cond: { then: 1, else: 2 } } -> fails Location17080
  { $cond: { if: 1, else: 2 } } -> fails Location17081
  { $cond: { if: 1, then: 2 } } -> fails Location17082
  { $cond: { if: 1, then: 2, else: 3, or: 4 } } -> fails Location17083
  { $ifNull: ["$n", "$gone", 7] } -> 7
  { $ifNull: ["$e", 7] } -> ""
  { $ifNull: ["$n", "$gone"] } -> missing
  { $ifNull: ["$gone", "$n"] } -> null
  { $ifNull: ["$nan", 7] } -> NaN
  { $ifNull: ["$n"] } -> fails Location1257300
  { $switch: { branches: [{ case: "$n", then: 1 }, { case: "$b", then: 2 }], default: 3 } } -> 2
  { $switch: { branches: [{ case: "$n", then: 1 }], default: "$i" } } -> 5
  { $switch: { branches: [{ case: "$n", then: 1 }] } } -> fails Location40066
  { $switch: 1 } -> fails Location40060
  { $switch: { branches: 1 } } -> fails Location40061
  { $switch: { branches: [1] } } -> fails Location40062
  { $switch: { branches: [{ case: 1, then: 1, more: 1 }] } } -> fails Location40063
  { $switch: { branches: [{ then: 1 }] } } -> fails Location40064
  { $switch: { branches: [{ case: 1 }] } } -> fails Location40065
  { $switch: { branches: [{ case: 1, then: 1 }], more: 1 } } -> fails Location40067
  { $switch: { default: 1 } } -> fails Location40068
