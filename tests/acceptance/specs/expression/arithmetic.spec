covers $abs $acos $acosh $add $asin $asinh $atan $atan2 $atanh $bitAnd $bitNot $bitOr $bitXor $ceil $cos $cosh $degreesToRadians $divide $exp $floor $ln $log $log10 $mod $multiply $pow $radiansToDegrees $round $sin $sinh $sqrt $subtract $tan $tanh $trunc
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $abs: -5 } -> 5
  { $abs: NumberLong(-5) } -> NumberLong(5)
  { $abs: -2.5 } -> 2.5
  { $abs: NumberDecimal("-1.5") } -> NumberDecimal("1.5")
  { $abs: "$neg" } -> 0.0
  { $abs: "$n" } -> null
  { $abs: "$gone" } -> null
  { $abs: "$nan" } -> NaN
  { $abs: -2147483648 } -> NumberLong(2147483648)
  { $abs: NumberLong("-9223372036854775808") } -> fails Location28680
  { $abs: "$s" } -> fails Location28765
  { $abs: "$a" } -> fails Location28765
  { $abs: [1, 2] } -> fails Location16020
values
  { $add: [] } -> 0
  { $add: "$i" } -> 5
  { $add: ["$i", "$l"] } -> NumberLong(12)
  { $add: ["$i", "$d"] } -> 7.5
  { $add: [NumberDecimal("0.1"), NumberDecimal("0.2")] } -> NumberDecimal("0.3")
  { $add: ["$i", "$n"] } -> null
  { $add: ["$i", "$gone"] } -> null
  { $add: ["$i", "$nan"] } -> NaN
  { $add: ["$inf", -Infinity] } -> NaN
  { $add: [2147483647, 1] } -> NumberLong(2147483648)
  { $add: [NumberLong("9223372036854775807"), 1] } -> 9223372036854775808.0
  { $add: ["$t", 1000] } -> ISODate("2024-02-29T13:14:16.016Z")
  { $add: [1, "$t", 1] } -> ISODate("2024-02-29T13:14:15.018Z")
  { $add: ["$t", "$t"] } -> fails Location16612
  { $add: ["$i", "$s"] } -> fails TypeMismatch
  { $add: ["$i", "$a"] } -> fails TypeMismatch
  { $add: ["$i", "$b"] } -> fails TypeMismatch
values
  { $subtract: ["$i", 2] } -> 3
  { $subtract: ["$i", "$d"] } -> 2.5
  { $subtract: ["$m", 1] } -> NumberDecimal("0.5")
  { $subtract: [-2147483648, 1] } -> NumberLong(-2147483649)
  { $subtract: ["$t", "$t"] } -> NumberLong(0)
  { $subtract: ["$t", 15016] } -> ISODate("2024-02-29T13:14:00Z")
  { $subtract: ["$i", "$n"] } -> null
  { $subtract: ["$gone", 1] } -> null
  { $subtract: [1, "$t"] } -> fails TypeMismatch
  { $subtract: ["$s", 1] } -> fails TypeMismatch
  { $subtract: [1] } -> fails Location16020
values
  { $multiply: [] } -> 1
  { $multiply: ["$i", "$d"] } -> 12.5
  { $multiply: ["$i", "$l"] } -> NumberLong(35)
  { $multiply: ["$m", 2] } -> NumberDecimal("3.0")
  { $multiply: [2147483647, 2] } -> NumberLong(4294967294)
  { $multiply: [NumberLong("9223372036854775807"), 2] } -> 18446744073709551616.0
  { $multiply: ["$i", "$n"] } -> null
  { $multiply: ["$inf", 0] } -> NaN
  { $multiply: ["$neg", 1] } -> -0.0
  { $multiply: ["$i", "$s"] } -> fails TypeMismatch
values
  { $divide: ["$i", 2] } -> 2.5
  { $divide: [4, 2] } -> 2.0
  { $divide: ["$m", 2] } -> NumberDecimal("0.75")
  { $divide: ["$n", 2] } -> null
  { $divide: [2, "$gone"] } -> null
  { $divide: ["$i", "$inf"] } -> 0.0
  { $divide: ["$i", 0] } -> fails BadValue
  { $divide: ["$i", "$neg"] } -> fails BadValue
  { $divide: ["$i", "$s"] } -> fails TypeMismatch
values
  { $mod: ["$i", 3] } -> 2
  { $mod: [-5, 3] } -> -2
  { $mod: [5.5, 2] } -> 1.5
  { $mod: ["$l", 4] } -> NumberLong(3)
  { $mod: ["$m", 1] } -> NumberDecimal("0.5")
  { $mod: ["$n", 3] } -> null
  { $mod: ["$nan", 3] } -> NaN
  { $mod: ["$i", 0] } -> fails Location16610
  { $mod: ["$i", "$s"] } -> fails Location16611
values
  { $ceil: "$d" } -> 3.0
  { $ceil: "$i" } -> 5
  { $ceil: -0.5 } -> -0.0
  { $ceil: "$m" } -> NumberDecimal("2")
  { $ceil: "$n" } -> null
  { $ceil: "$s" } -> fails Location28765
  { $floor: "$d" } -> 2.0
  { $floor: -2.5 } -> -3.0
  { $floor: "$l" } -> NumberLong(7)
  { $floor: "$m" } -> NumberDecimal("1")
  { $floor: "$gone" } -> null
  { $floor: "$inf" } -> Infinity
  { $floor: "$o" } -> fails Location28765
values
  { $round: "$d" } -> 2.0
  { $round: 3.5 } -> 4.0
  { $round: -2.5 } -> -2.0
  { $round: "$i" } -> 5
  { $round: [1234, -2] } -> 1200
  { $round: [1250, -2] } -> 1200
  { $round: [1350, -2] } -> 1400
  { $round: [2.345, 1] } -> 2.3
  { $round: [NumberDecimal("2.345"), 2] } -> NumberDecimal("2.34")
  { $round: ["$n", 1] } -> null
  { $round: ["$d", "$n"] } -> null
  { $round: ["$nan", 1] } -> NaN
  { $round: [2147483647, -1] } -> NumberLong(2147483650)
  { $round: ["$s", 1] } -> fails Location51081
  { $round: ["$d", 1.5] } -> fails Location51082
  { $round: ["$d", 101] } -> fails Location51083
  { $round: ["$d", -21] } -> fails Location51083
  { $trunc: [2.789, 2] } -> 2.78
  { $trunc: -2.5 } -> -2.0
  { $trunc: [1299, -2] } -> 1200
  { $trunc: "$m" } -> NumberDecimal("1")
  { $trunc: "$n" } -> null
  { $trunc: "$s" } -> fails Location51081
values
  { $sqrt: 16 } -> 4.0
  { $sqrt: NumberDecimal("16") } -> NumberDecimal("4")
  { $sqrt: "$n" } -> null
  { $sqrt: "$nan" } -> NaN
  { $sqrt: -1 } -> fails Location28714
  { $sqrt: "$s" } -> fails Location28765
  { $pow: [2, 10] } -> 1024
  { $pow: [2, 40] } -> NumberLong(1099511627776)
  { $pow: [2, 63] } -> 9223372036854775808.0
  { $pow: [2, -1] } -> 0.5
  { $pow: [2.0, 2] } -> 4.0
  { $pow: ["$i", "$n"] } -> null
  { $pow: ["$gone", 2] } -> null
  { $pow: ["$nan", 0] } -> 1.0
  { $pow: [0, -1] } -> fails Location28764
  { $pow: ["$s", 1] } -> fails Location28762
  { $pow: [1, "$s"] } -> fails Location28763
  { $exp: 0 } -> 1.0
  { $exp: "$n" } -> null
  { $exp: -Infinity } -> 0.0
  { $exp: "$s" } -> fails Location28765
  { $ln: 1 } -> 0.0
  { $ln: "$n" } -> null
  { $ln: "$nan" } -> NaN
  { $ln: 0 } -> fails Location28766
  { $ln: "$s" } -> fails Location28765
  { $log: [8, 2] } -> 3.0
  { $log: ["$n", 2] } -> null
  { $log: [8, "$gone"] } -> null
  { $log: [0, 2] } -> fails Location28758
  { $log: [8, 1] } -> fails Location28759
  { $log: ["$s", 2] } -> fails Location28756
  { $log: [8, "$s"] } -> fails Location28757
  { $log10: 1000 } -> 3.0
  { $log10: "$n" } -> null
  { $log10: -1 } -> fails Location28761
  { $log10: "$s" } -> fails Location28765
values
  { $sin: 0 } -> 0.0
  { $sin: "$n" } -> null
  { $sin: "$nan" } -> NaN
  { $sin: "$inf" } -> fails Location50989
  { $sin: "$s" } -> fails Location28765
  { $cos: 0 } -> 1.0
  { $cos: "$gone" } -> null
  { $cos: "$inf" } -> fails Location50989
  { $tan: 0 } -> 0.0
  { $tan: "$n" } -> null
  { $tan: "$inf" } -> fails Location50989
  { $asin: 1 } -> 1.5707963267948966
  { $asin: "$n" } -> null
  { $asin: 2 } -> fails Location50989
  { $acos: 1 } -> 0.0
  { $acos: "$gone" } -> null
  { $acos: -2 } -> fails Location50989
  { $atan: 1 } -> 0.7853981633974483
  { $atan: "$inf" } -> 1.5707963267948966
  { $atan: "$n" } -> null
  { $atan: "$s" } -> fails Location28765
  { $atan2: [0, 1] } -> 0.0
  { $atan2: [1, 0] } -> 1.5707963267948966
  { $atan2: ["$n", 1] } -> null
  { $atan2: ["$s", 1] } -> fails Location51044
  { $atan2: [1, "$s"] } -> fails Location51045
  { $sinh: 0 } -> 0.0
  { $sinh: "$inf" } -> Infinity
  { $sinh: "$s" } -> fails Location28765
  { $cosh: 0 } -> 1.0
  { $cosh: "$n" } -> null
  { $tanh: "$inf" } -> 1.0
  { $tanh: "$n" } -> null
  { $asinh: 0 } -> 0.0
  { $asinh: "$gone" } -> null
  { $acosh: 1 } -> 0.0
  { $acosh: 0.5 } -> fails Location50989
  { $atanh: 1 } -> Infinity
  { $atanh: -1 } -> -Infinity
  { $atanh: 1.5 } -> fails Location50989
  { $degreesToRadians: 180 } -> 3.141592653589793
  { $degreesToRadians: "$n" } -> null
  { $degreesToRadians: "$s" } -> fails Location28765
  { $radiansToDegrees: 3.141592653589793 } -> 180.0
  { $radiansToDegrees: "$gone" } -> null
values
  { $bitAnd: ["$i", 3] } -> 1
  { $bitAnd: ["$l", 3] } -> NumberLong(3)
  { $bitAnd: [] } -> -1
  { $bitAnd: ["$i", "$n"] } -> null
  { $bitAnd: ["$d", 1] } -> fails TypeMismatch
  { $bitOr: ["$i", 2] } -> 7
  { $bitOr: [] } -> 0
  { $bitOr: ["$gone", 2] } -> null
  { $bitOr: ["$s", 2] } -> fails TypeMismatch
  { $bitXor: ["$i", 1] } -> 4
  { $bitXor: [] } -> 0
  { $bitXor: ["$m", 1] } -> fails TypeMismatch
  { $bitNot: "$i" } -> -6
  { $bitNot: "$l" } -> NumberLong(-8)
  { $bitNot: "$n" } -> null
  { $bitNot: "$b" } -> fails Location28765
