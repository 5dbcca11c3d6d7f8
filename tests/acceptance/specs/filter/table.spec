covers $all $and $bitsAllClear $bitsAllSet $bitsAnyClear $bitsAnySet $elemMatch $eq $exists $expr $gt $gte $in $lt $lte $mod $ne $nin $nor $not $or $regex $size $type
# One document for each kind of value a field may have, and how the operators see it.
given things
  { _id: 1, v: 5 }
  { _id: 2, v: NumberLong(5) }
  { _id: 3, v: 5.5 }
  { _id: 4, v: NumberDecimal("5.5") }
  { _id: 5, v: NaN }
  { _id: 6, v: -0.0 }
  { _id: 7, v: "5" }
  { _id: 8, v: "" }
  { _id: 9, v: null }
  { _id: 10 }
  { _id: 11, v: [] }
  { _id: 12, v: [5, 7] }
  { _id: 13, v: [[5, 7], 1] }
  { _id: 14, v: [null] }
  { _id: 15, v: { a: 5 } }
  { _id: 16, v: [{ a: 5 }, { a: 7, b: 1 }] }
  { _id: 17, v: {} }
  { _id: 18, v: true }
  { _id: 19, v: ISODate("2024-01-01T00:00:00Z") }
  { _id: 20, v: MinKey }
  { _id: 21, v: MaxKey }
  { _id: 22, v: /a/i }
  { _id: 23, v: Timestamp(1, 1) }
finds
  { v: 5 } -> [1, 2, 12]
  { v: { $eq: 5.0 } } -> [1, 2, 12]
  { v: 5.5 } -> [3, 4]
  { v: NaN } -> [5]
  { v: 0 } -> [6]
  { v: "" } -> [8]
  { v: null } -> [9, 10, 14]
  { v: [] } -> [11]
  { v: [5, 7] } -> [12, 13]
  { v: { a: 5 } } -> [15, 16]
  { v: {} } -> [17]
  { v: MinKey } -> [20]
  { v: MaxKey } -> [21]
  { v: /a/i } -> [22]
  { v: { $ne: null } } -> [1, 2, 3, 4, 5, 6, 7, 8, 11, 12, 13, 15, 16, 17, 18, 19, 20, 21, 22, 23]
  { v: { $ne: 5 } } -> [3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23]
finds
  { v: { $gt: 5 } } -> [3, 4, 12]
  { v: { $gte: 5 } } -> [1, 2, 3, 4, 12]
  { v: { $lt: 5 } } -> [6, 13]
  { v: { $lte: 5 } } -> [1, 2, 6, 12, 13]
  { v: { $gt: NaN } } -> []
  { v: { $gte: NaN } } -> [5]
  { v: { $lte: NaN } } -> [5]
  { v: { $gt: "" } } -> [7]
  { v: { $gte: "" } } -> [7, 8]
  { v: { $gte: null } } -> [9, 10, 14]
  { v: { $gt: null } } -> []
  { v: { $lt: true } } -> []
  { v: { $gte: false } } -> [18]
  { v: { $gt: ISODate("1970-01-01T00:00:00Z") } } -> [19]
  { v: { $gt: Timestamp(0, 0) } } -> [23]
  { v: { $gte: { a: 5 } } } -> [15, 16]
  { v: { $gt: {} } } -> [15, 16]
  { v: { $gt: [] } } -> [12, 13, 14, 16]
  { v: { $gte: [5, 7] } } -> [12, 13, 16]
  { v: { $lt: [5] } } -> [11, 14]
finds
  { v: { $in: [5, ""] } } -> [1, 2, 8, 12]
  { v: { $in: [null] } } -> [9, 10, 14]
  { v: { $in: [] } } -> []
  { v: { $in: [[5, 7]] } } -> [12, 13]
  { v: { $in: [/^5/] } } -> [7]
  { v: { $nin: [null, 5] } } -> [3, 4, 5, 6, 7, 8, 11, 13, 15, 16, 17, 18, 19, 20, 21, 22, 23]
  { v: { $all: [5, 7] } } -> [12]
  { v: { $all: [5] } } -> [1, 2, 12]
  { v: { $all: [] } } -> []
  { v: { $all: [[5, 7]] } } -> [12, 13]
  { v: { $all: [{ $elemMatch: { a: 5 } }, { $elemMatch: { b: 1 } }] } } -> [16]
  { v: { $elemMatch: { $gt: 5, $lt: 8 } } } -> [12]
  { v: { $elemMatch: { a: 7, b: 1 } } } -> [16]
  { v: { $elemMatch: { $elemMatch: { $eq: 7 } } } } -> [13]
  { v: { $elemMatch: { $eq: null } } } -> [14]
  { v: { $elemMatch: { $exists: true } } } -> [12, 13, 14, 16]
  { v: { $size: 0 } } -> [11]
  { v: { $size: 2 } } -> [12, 13, 16]
  { v: { $exists: true } } -> [1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23]
  { v: { $exists: 0 } } -> [10]
finds
  { v: { $type: "int" } } -> [1, 12, 13]
  { v: { $type: "number" } } -> [1, 2, 3, 4, 5, 6, 12, 13]
  { v: { $type: ["null", "string"] } } -> [7, 8, 9, 14]
  { v: { $type: "array" } } -> [11, 12, 13, 14, 16]
  { v: { $type: "object" } } -> [15, 16, 17]
  { v: { $type: -1 } } -> [20]
  { v: { $mod: [5, 0] } } -> [1, 2, 3, 4, 6, 12]
  { v: { $mod: [2, 1] } } -> [1, 2, 3, 4, 12, 13]
  { v: { $regex: "^5" } } -> [7]
  { v: /A/i } -> []
  { v: { $not: { $gte: 5 } } } -> [5, 6, 7, 8, 9, 10, 11, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23]
  { v: { $not: /^$/ } } -> [1, 2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23]
  { v: { $bitsAllSet: 5 } } -> [1, 2, 12]
  { v: { $bitsAllClear: [0, 2] } } -> [6]
  { v: { $bitsAnySet: 2 } } -> [12]
  { v: { $bitsAnyClear: 4 } } -> [6, 13]
  { v: { $bitsAllSet: { $binary: { base64: "BQ==", subType: "00" } } } } -> [1, 2, 12]
finds
  { "v.a": 5 } -> [15, 16]
  { "v.a": null } -> [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 17, 18, 19, 20, 21, 22, 23]
  { "v.0": 5 } -> [12]
  { "v.0": [5, 7] } -> [13]
  { "v.0.0": 5 } -> [13]
  { "v.1.b": 1 } -> [16]
  { "v.b": { $exists: false } } -> [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 17, 18, 19, 20, 21, 22, 23]
  { $or: [{ v: 5 }, { "v.a": 5 }], _id: { $lt: 13 } } -> [1, 2, 12]
  { $nor: [{ v: { $exists: true } }, { _id: 9 }] } -> [10]
  { $and: [{ v: 5 }, { v: 7 }] } -> [12]
  { $expr: { $eq: ["$v", null] } } -> [9]
  { $expr: { $eq: ["$v", 5] } } -> [1, 2]
  { $expr: { $in: [5, { $cond: [{ $isArray: "$v" }, "$v", []] }] } } -> [12]
finds
  { v: { $in: 5 } } -> fails BadValue
  { v: { $in: [{ $gt: 5 }] } } -> fails BadValue
  { v: { $all: 5 } } -> fails BadValue
  { v: { $size: -1 } } -> fails BadValue
  { v: { $size: 1.5 } } -> fails BadValue
  { v: { $size: "a" } } -> fails BadValue
  { v: { $mod: [0, 1] } } -> fails BadValue
  { v: { $mod: [5] } } -> fails BadValue
  { v: { $mod: 5 } } -> fails BadValue
  { v: { $type: "what" } } -> fails BadValue
  { v: { $type: [] } } -> fails FailedToParse
  { v: { $not: 5 } } -> fails BadValue
  { v: { $not: {} } } -> fails BadValue
  { v: { $elemMatch: 5 } } -> fails BadValue
  { v: { $bitsAllSet: -1 } } -> fails FailedToParse
  { v: { $bitsAllSet: "a" } } -> fails BadValue
  { v: { $regex: 5 } } -> fails BadValue
  { v: { $options: "i" } } -> fails BadValue
  { v: { $what: 5 } } -> fails BadValue
  { v: { $gt: /a/ } } -> fails BadValue
  { v: { $ne: /a/ } } -> fails BadValue
  { v: { $eq: 5, x: 1 } } -> fails BadValue
  { $and: [] } -> fails BadValue
  { $or: 5 } -> fails BadValue
  { $or: [5] } -> fails BadValue
  { $nor: {} } -> fails BadValue
  { $what: 5 } -> fails BadValue
