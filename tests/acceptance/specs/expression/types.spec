covers $binarySize $bsonSize $convert $getField $isNumber $let $literal $mergeObjects $setField $toBool $toDate $toDecimal $toDouble $toInt $toLong $toObjectId $toString $toUUID $toHashedIndexKey $tsIncrement $tsSecond $type $unsetField $const
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $type: "$i" } -> "int"
  { $type: "$l" } -> "long"
  { $type: "$d" } -> "double"
  { $type: "$m" } -> "decimal"
  { $type: "$s" } -> "string"
  { $type: "$o" } -> "object"
  { $type: "$a" } -> "array"
  { $type: "$n" } -> "null"
  { $type: "$gone" } -> "missing"
  { $type: "$t" } -> "date"
  { $type: "$ts" } -> "timestamp"
  { $type: "$id" } -> "objectId"
  { $type: "$b" } -> "bool"
  { $type: "$min" } -> "minKey"
  { $type: "$max" } -> "maxKey"
  { $type: /a/ } -> "regex"
  { $type: { $toUUID: "12345678-1234-1234-1234-123456789abc" } } -> "binData"
  { $isNumber: "$m" } -> true
  { $isNumber: "$nan" } -> true
  { $isNumber: "$s" } -> false
  { $isNumber: "$gone" } -> false
values
  { $toInt: 2.9 } -> 2
  { $toInt: -2.9 } -> -2
  { $toInt: "-12" } -> -12
  { $toInt: "$b" } -> 1
  { $toInt: NumberDecimal("2.9") } -> 2
  { $toInt: "$n" } -> null
  { $toInt: "$gone" } -> null
  { $toInt: "2.5" } -> fails ConversionFailure
  { $toInt: " 2" } -> fails ConversionFailure
  { $toInt: "0x1a" } -> fails ConversionFailure
  { $toInt: "$e" } -> fails ConversionFailure
  { $toInt: NumberLong(2147483648) } -> fails ConversionFailure
  { $toInt: "$nan" } -> fails ConversionFailure
  { $toInt: "$t" } -> fails ConversionFailure
  { $toInt: "$a" } -> fails ConversionFailure
  { $toLong: "$t" } -> NumberLong(1709212455016)
  { $toLong: "9223372036854775807" } -> NumberLong("9223372036854775807")
  { $toLong: "$n" } -> null
  { $toLong: 9223372036854775808.0 } -> fails ConversionFailure
  { $toLong: "9223372036854775808" } -> fails ConversionFailure
  { $toDouble: "2.5" } -> 2.5
  { $toDouble: "-1e3" } -> -1000.0
  { $toDouble: "$i" } -> 5.0
  { $toDouble: "$t" } -> 1709212455016.0
  { $toDouble: false } -> 0.0
  { $toDouble: "$gone" } -> null
  { $toDouble: "x" } -> fails ConversionFailure
  { $toDecimal: "$i" } -> NumberDecimal("5")
  { $toDecimal: 2.5 } -> NumberDecimal("2.50000000000000")
  { $toDecimal: "-5.50" } -> NumberDecimal("-5.50")
  { $toDecimal: "$t" } -> NumberDecimal("1709212455016")
  { $toDecimal: true } -> NumberDecimal("1")
  { $toDecimal: "$n" } -> null
  { $toDecimal: "x" } -> fails ConversionFailure
  { $toBool: "false" } -> true
  { $toBool: "$e" } -> true
  { $toBool: "$neg" } -> false
  { $toBool: "$nan" } -> true
  { $toBool: NumberDecimal("0") } -> false
  { $toBool: "$t" } -> true
  { $toBool: "$id" } -> true
  { $toBool: "$n" } -> null
  { $toBool: "$gone" } -> null
values
  { $toString: "$i" } -> "5"
  { $toString: "$d" } -> "2.5"
  { $toString: "$neg" } -> "-0"
  { $toString: "$nan" } -> "NaN"
  { $toString: "$inf" } -> "Infinity"
  { $toString: NumberDecimal("1.50") } -> "1.50"
  { $toString: "$b" } -> "true"
  { $toString: "$t" } -> "2024-02-29T13:14:15.016Z"
  { $toString: "$id" } -> "65e08347f0f0f0f0f0f0f0f0"
  { $toString: "$gone" } -> null
  { $toString: "$a" } -> fails ConversionFailure
  { $toString: "$o" } -> fails ConversionFailure
  { $toDate: "2024-01-01" } -> ISODate("2024-01-01T00:00:00Z")
  { $toDate: NumberLong(1000) } -> ISODate("1970-01-01T00:00:01Z")
  { $toDate: 1000.9 } -> ISODate("1970-01-01T00:00:01Z")
  { $toDate: "$id" } -> ISODate("2024-02-29T13:14:47Z")
  { $toDate: "$ts" } -> ISODate("1970-01-01T00:00:05Z")
  { $toDate: "$n" } -> null
  { $toDate: "$i" } -> fails ConversionFailure
  { $toDate: "tomorrow" } -> fails ConversionFailure
  { $toObjectId: "65e08347f0f0f0f0f0f0f0f0" } -> ObjectId("65e08347f0f0f0f0f0f0f0f0")
  { $toObjectId: "$gone" } -> null
  { $toObjectId: "65e0" } -> fails ConversionFailure
  { $toObjectId: "$i" } -> fails ConversionFailure
  { $toUUID: "12345678-1234-1234-1234-123456789abc" } -> UUID("12345678-1234-1234-1234-123456789abc")
  { $toUUID: "$n" } -> null
  { $toUUID: "x" } -> fails ConversionFailure
values
  { $convert: { input: "12", to: "int" } } -> 12
  { $convert: { input: "12", to: 16 } } -> 12
  { $convert: { input: "x", to: "int", onError: "bad" } } -> "bad"
  { $convert: { input: "$gone", to: "int", onNull: "none" } } -> "none"
  { $convert: { input: "$n", to: "int", onError: "bad" } } -> null
  { $convert: { input: "12", to: "$n" } } -> null
  { $convert: { input: "$a", to: "int", onError: 0 } } -> 0
  { $convert: { input: "12", to: "number" } } -> fails BadValue
  { $convert: { input: "12", to: 99 } } -> fails FailedToParse
  { $convert: { input: "12" } } -> fails FailedToParse
  { $convert: { to: "int" } } -> fails FailedToParse
  { $convert: { input: "12", to: "int", more: 1 } } -> fails FailedToParse
  { $convert: "12" } -> fails FailedToParse
  { $toHashedIndexKey: 42 } -> NumberLong("-944302157085130861")
  { $toHashedIndexKey: 42.5 } -> NumberLong("-944302157085130861")
values
  { $literal: "$i" } -> "$i"
  { $literal: { $add: [1, 2] } } -> { $add: [1, 2] }
  { $const: "$i" } -> "$i"
  { $let: { vars: { x: "$i", y: 2 }, in: { $add: ["$$x", "$$y"] } } } -> 7
  { $let: { vars: { x: "$gone" }, in: "$$x" } } -> missing
  { $let: { vars: { x: 1 }, in: { $let: { vars: { x: 2, y: "$$x" }, in: ["$$x", "$$y"] } } } } -> [2, 1]
  { $let: { vars: { x: "$o" }, in: "$$x.y.z" } } -> 2
  { $let: { vars: { x: 1 }, in: "$$y" } } -> fails Location17276
  { $let: { vars: { X: 1 }, in: 1 } } -> fails FailedToParse
  { $let: { in: 1 } } -> fails Location16876
  { $let: { vars: {} } } -> fails Location16877
  { $let: { vars: {}, in: 1, more: 1 } } -> fails Location16875
  { $let: 1 } -> fails Location16874
values
  { $getField: "i" } -> 5
  { $getField: { field: "x", input: "$o" } } -> 1
  { $getField: { field: "y.z", input: "$o" } } -> missing
  { $getField: { field: "x", input: "$n" } } -> null
  { $getField: { field: "x", input: "$i" } } -> missing
  { $getField: { field: 5, input: "$o" } } -> fails Location3041704
  { $getField: { field: "x", input: "$o", more: 1 } } -> fails Location3041701
  { $getField: { input: "$o" } } -> fails Location3041702
  { $getField: { field: "x" } } -> fails Location3041703
  { $setField: { field: "$x", input: "$o", value: 3 } } -> fails Location4161108
  { $setField: { field: { $literal: "$x" }, input: {}, value: 3 } } -> { $x: 3 }
  { $setField: { field: "x", input: "$o", value: 3 } } -> { x: 3, y: { z: 2 } }
  { $setField: { field: "a.b", input: "$o", value: 3 } } -> { x: 1, y: { z: 2 }, "a.b": 3 }
  { $setField: { field: "x", input: "$o", value: "$$REMOVE" } } -> { y: { z: 2 } }
  { $setField: { field: "x", input: "$n", value: 1 } } -> null
  { $setField: { field: "x", input: "$i", value: 1 } } -> fails Location4161105
  { $unsetField: { field: "x", input: "$o" } } -> { y: { z: 2 } }
  { $unsetField: { field: "q", input: "$o" } } -> { x: 1, y: { z: 2 } }
  { $unsetField: { field: "x", input: "$gone" } } -> null
  { $unsetField: { field: "x", input: "$i" } } -> fails Location4161105
  { $mergeObjects: ["$o", "$n", { x: 9, q: 1 }] } -> { x: 9, y: { z: 2 }, q: 1 }
  { $mergeObjects: [] } -> {}
  { $mergeObjects: "$gone" } -> {}
  { $mergeObjects: ["$o", "$i"] } -> fails Location40400
  { $bsonSize: "$o" } -> 27
  { $bsonSize: {} } -> 5
  { $bsonSize: "$n" } -> null
  { $bsonSize: "$a" } -> fails Location31393
  { $binarySize: "$s" } -> 6
  { $binarySize: "$e" } -> 0
  { $binarySize: "$gone" } -> null
  { $binarySize: "$i" } -> fails Location51276
  { $tsSecond: "$ts" } -> NumberLong(5)
  { $tsSecond: "$n" } -> null
  { $tsSecond: "$t" } -> fails Location5687301
  { $tsIncrement: "$ts" } -> NumberLong(3)
  { $tsIncrement: "$gone" } -> null
  { $tsIncrement: "$i" } -> fails Location5687302
