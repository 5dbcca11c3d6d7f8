# Digits, signs, conversions, paths and limits.
given things
  { _id: 1, os: [{ x: 1 }, [{ x: 2 }]] }
values
  { $add: [NumberDecimal("1.10"), 1.5] } -> NumberDecimal("2.60000000000000")
  { $sum: [NumberDecimal("100"), 0.1] } -> NumberDecimal("100.1000000000000000055511151231258")
  { $avg: [19.99, NumberDecimal("2.75")] } -> NumberDecimal("11.36999999999999921840299066388980")
  { $mod: [3, NumberDecimal("19.99")] } -> NumberDecimal("3.00")
  { $abs: NumberDecimal("-0") } -> NumberDecimal("0")
  { $multiply: [NumberDecimal("0.00"), -1] } -> NumberDecimal("-0.00")
  { $divide: [10, NumberDecimal("1E-400")] } -> NumberDecimal("1.0E+401")
  { $divide: [NumberDecimal("4.05"), -Infinity] } -> NumberDecimal("-0E-6176")
  { $trunc: [NumberDecimal("-0.5")] } -> NumberDecimal("-0")
  { $sqrt: NumberDecimal("0.5") } -> NumberDecimal("0.7071067811865475244008443621048490")
  { $log: [NumberDecimal("8"), 2] } -> NumberDecimal("3")
  { $atan2: [-Infinity, NumberDecimal("5")] } -> NumberDecimal("-1.570796326794896619231321691639751")
  { $degreesToRadians: NumberDecimal("0.5") } -> NumberDecimal("0.008726646259971647884618453842443065")
  { $pow: [2, NumberLong("2")] } -> NumberLong("4")
  { $pow: [-1, -3] } -> -1
  { $asinh: 1e+300 } -> 691.4686750787736
  { $round: [NumberLong("9223372036854775807"), -1] } -> fails Location51080
  { $median: { input: [NaN, 4, -2], method: "approximate" } } -> -2.0
  { $toString: 1e-05 } -> "1e-05"
  { $toString: 5e-324 } -> "5e-324"
  { $toLower: 1234567.891 } -> "1.23457e+06"
  { $toInt: "١٢" } -> fails ConversionFailure
  { $toDouble: "1e400" } -> fails ConversionFailure
  { $toDouble: "-inf" } -> -Infinity
  { $toDecimal: "0.12345678901234567890123456789012345678" } -> NumberDecimal("0.1234567890123456789012345678901234")
  { $convert: { input: 1, to: "array", onError: 0 } } -> 0
  { $type: { $convert: { input: "x", to: "int", onError: "$$REMOVE" } } } -> "missing"
  { $substrCP: ["abc", 1.5, 1] } -> fails Location34451
  { $concatArrays: "$os.x" } -> [1]
  { $let: { vars: { CURRENT: { x: 5 } }, in: ["$x", "$$ROOT._id"] } } -> [5, 1]
  { $type: "$" } -> fails Location16872
  { $type: "$$" } -> fails FailedToParse
  { $sortArray: { input: [{ x: [5, 0] }, { x: [2] }, { x: 9 }, {}], sortBy: { x: 1 } } } -> [{}, { x: 9 }, { x: [2] }, { x: [5, 0] }]
  { $sortArray: { input: [{ x: { y: 1 } }, { x: { y: 2 } }], sortBy: { "x.y": -1 } } } -> [{ x: { y: 2 } }, { x: { y: 1 } }]
  { $replaceAll: { input: "ab", find: "", replacement: "-" } } -> "-a-b-"
  { $size: { $range: [0, 1100000] } } -> 1100000
  { $size: { $range: [0, 6600000] } } -> fails ExceededMemoryLimit
  { $reduce: { input: { $range: [0, 5000] }, initialValue: [], in: ["$$value"] } } -> fails Overflow
  { $add: ["$none", { $divide: ["$_id", 0] }] } -> null
  { $avg: [NumberDecimal("9.25"), 5, 5.8] } -> NumberDecimal("6.68333333333333327412143868665832")
