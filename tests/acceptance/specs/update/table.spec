covers $addToSet $bit $currentDate $inc $max $min $mul $pop $pull $pullAll $push $rename $set $setOnInsert $unset
changes
  { a: 1 } | { $set: { a: 2, b: 3 } } -> { a: 2, b: 3 }
  { a: 1 } | { $set: { b: 1, a: 1, B: 1 } } -> { a: 1, B: 1, b: 1 }
  { a: { b: 1 } } | { $set: { "a.c": 2 } } -> { a: { b: 1, c: 2 } }
  {} | { $set: { "a.b.c": 1 } } -> { a: { b: { c: 1 } } }
  {} | { $set: { "a.0": 1 } } -> { a: { "0": 1 } }
  { a: [1, 2] } | { $set: { "a.1": 5 } } -> { a: [1, 5] }
  { a: [1] } | { $set: { "a.3": 5 } } -> { a: [1, null, null, 5] }
  { a: [{ b: 1 }] } | { $set: { "a.0.b": 2 } } -> { a: [{ b: 2 }] }
  { a: [1] } | { $set: { "a.b": 5 } } -> fails PathNotViable
  { a: 1 } | { $set: { "a.b": 5 } } -> fails PathNotViable
  { a: null } | { $set: { "a.b": 5 } } -> fails PathNotViable
  { a: 1 } | { $set: { a: 1, "a.b": 5 } } -> fails ConflictingUpdateOperators
  { a: 1 } | { $set: { a: 1 }, $unset: { a: 1 } } -> fails ConflictingUpdateOperators
  { a: 1 } | { $set: { _id: 5 } } -> fails ImmutableField
  { a: 1 } | { $set: { _id: 1 } } -> { a: 1 }
  { a: 1 } | { $unset: { _id: 1 } } -> fails ImmutableField
  { a: 1 } | { $set: { "": 5 } } -> fails EmptyFieldName
  { a: 1 } | { $set: { "a.": 5 } } -> fails EmptyFieldName
  { a: 1 } | { $set: {} } -> { a: 1 }
  { a: 1 } | { $set: 5 } -> fails FailedToParse
  { a: 1 } | { $what: { a: 1 } } -> fails FailedToParse
  { a: 1 } | { $set: { a: 2 }, b: 1 } -> fails FailedToParse
  { a: 1 } | { $setOnInsert: { a: 2 } } -> { a: 1 }
  { a: 1, b: 2 } | { $unset: { b: "", c: 1 } } -> { a: 1 }
  { a: [1, 2, 3] } | { $unset: { "a.1": 1 } } -> { a: [1, null, 3] }
  { a: { b: 1 } } | { $unset: { "a.b": 1 } } -> { a: {} }
changes
  { a: 1 } | { $inc: { a: 2 } } -> { a: 3 }
  { a: 1 } | { $inc: { a: 1.5 } } -> { a: 2.5 }
  { a: 1 } | { $inc: { a: NumberLong(1) } } -> { a: NumberLong(2) }
  { a: 1 } | { $inc: { a: NumberDecimal("0.10") } } -> { a: NumberDecimal("1.10") }
  { a: 2147483647 } | { $inc: { a: 1 } } -> { a: NumberLong(2147483648) }
  { a: NumberLong("9223372036854775807") } | { $inc: { a: 1 } } -> fails BadValue
  {} | { $inc: { a: 5 } } -> { a: 5 }
  { a: "x" } | { $inc: { a: 1 } } -> fails TypeMismatch
  { a: null } | { $inc: { a: 1 } } -> fails TypeMismatch
  { a: 1 } | { $inc: { a: "x" } } -> fails TypeMismatch
  { a: 3 } | { $mul: { a: 2 } } -> { a: 6 }
  {} | { $mul: { a: 2 } } -> { a: 0 }
  {} | { $mul: { a: 2.5 } } -> { a: 0.0 }
  {} | { $mul: { a: NumberLong(2) } } -> { a: NumberLong(0) }
  { a: 2147483647 } | { $mul: { a: 2 } } -> { a: NumberLong(4294967294) }
  { a: "x" } | { $mul: { a: 1 } } -> fails TypeMismatch
  { a: 5 } | { $min: { a: 3 } } -> { a: 3 }
  { a: 5 } | { $min: { a: "x" } } -> { a: 5 }
  { a: 5 } | { $min: { a: null } } -> { a: null }
  {} | { $min: { a: 3 } } -> { a: 3 }
  { a: 5 } | { $max: { a: 3 } } -> { a: 5 }
  { a: 5 } | { $max: { a: "x" } } -> { a: "x" }
  { a: 5 } | { $max: { a: 5.0 } } -> { a: 5 }
  { a: 13 } | { $bit: { a: { and: 10 } } } -> { a: 8 }
  { a: 13 } | { $bit: { a: { or: NumberLong(2) } } } -> { a: NumberLong(15) }
  { a: 13 } | { $bit: { a: { xor: 1 } } } -> { a: 12 }
  { a: 13 } | { $bit: { a: { and: 12, or: 3 } } } -> { a: 15 }
  {} | { $bit: { a: { or: 3 } } } -> { a: 3 }
  { a: 1.5 } | { $bit: { a: { or: 3 } } } -> fails BadValue
  { a: 1 } | { $bit: { a: { or: 1.5 } } } -> fails BadValue
  { a: 1 } | { $bit: { a: { nand: 1 } } } -> fails BadValue
  { a: 1 } | { $bit: { a: {} } } -> fails BadValue
changes
  { a: 1, b: 2 } | { $rename: { a: "c" } } -> { b: 2, c: 1 }
  { a: 1, b: 2 } | { $rename: { a: "b" } } -> { b: 1 }
  { a: 1 } | { $rename: { x: "b" } } -> { a: 1 }
  { a: 1 } | { $rename: { a: "b.c" } } -> { b: { c: 1 } }
  { a: { b: 1 } } | { $rename: { "a.b": "c" } } -> { a: {}, c: 1 }
  { a: 1 } | { $rename: { a: "a" } } -> fails BadValue
  { a: 1 } | { $rename: { a: 5 } } -> fails BadValue
  { a: [{ b: 1 }] } | { $rename: { "a.0.b": "c" } } -> fails BadValue
  { a: [{ b: 1 }], c: 1 } | { $rename: { c: "a.0.c" } } -> fails BadValue
  { a: 1 } | { $currentDate: { a: { $type: "what" } } } -> fails BadValue
  { a: 1 } | { $currentDate: { a: 5 } } -> fails BadValue
changes
  { a: [1] } | { $push: { a: 2 } } -> { a: [1, 2] }
  {} | { $push: { a: 2 } } -> { a: [2] }
  { a: [1] } | { $push: { a: [2, 3] } } -> { a: [1, [2, 3]] }
  { a: [1] } | { $push: { a: { $each: [2, 3] } } } -> { a: [1, 2, 3] }
  { a: [1, 4] } | { $push: { a: { $each: [2, 3], $position: 1 } } } -> { a: [1, 2, 3, 4] }
  { a: [1, 4] } | { $push: { a: { $each: [2, 3], $position: -1 } } } -> { a: [1, 2, 3, 4] }
  { a: [1, 4] } | { $push: { a: { $each: [2], $position: 9 } } } -> { a: [1, 4, 2] }
  { a: [1, 4] } | { $push: { a: { $each: [2, 3], $sort: -1, $slice: 3 } } } -> { a: [4, 3, 2] }
  { a: [1, 4] } | { $push: { a: { $each: [], $slice: -1 } } } -> { a: [4] }
  { a: [1, 4] } | { $push: { a: { $each: [5], $slice: 0 } } } -> { a: [] }
  { a: [{ b: 2 }, { b: 1, c: 1 }] } | { $push: { a: { $each: [{ b: 3 }], $sort: { b: 1 } } } } -> { a: [{ b: 1, c: 1 }, { b: 2 }, { b: 3 }] }
  { a: 1 } | { $push: { a: 2 } } -> fails BadValue
  { a: null } | { $push: { a: 2 } } -> fails BadValue
  { a: [1] } | { $push: { a: { $each: [5], $slice: 1.5 } } } -> fails BadValue
  { a: [1] } | { $push: { a: { $each: [5], $sort: 2 } } } -> fails BadValue
  { a: [1] } | { $push: { a: { $each: [5], $position: "x" } } } -> fails BadValue
  { a: [1] } | { $push: { a: { $each: [5], $what: 1 } } } -> fails BadValue
  { a: [1, 2] } | { $addToSet: { a: 2.0 } } -> { a: [1, 2] }
  { a: [1, 2] } | { $addToSet: { a: { $each: [2, 3, 3] } } } -> { a: [1, 2, 3] }
  { a: [{ x: 1, y: 2 }] } | { $addToSet: { a: { y: 2, x: 1 } } } -> { a: [{ x: 1, y: 2 }, { y: 2, x: 1 }] }
  {} | { $addToSet: { a: 1 } } -> { a: [1] }
  { a: 1 } | { $addToSet: { a: 1 } } -> fails BadValue
changes
  { a: [1, 2, 3] } | { $pop: { a: 1 } } -> { a: [1, 2] }
  { a: [1, 2, 3] } | { $pop: { a: -1 } } -> { a: [2, 3] }
  { a: [] } | { $pop: { a: 1 } } -> { a: [] }
  {} | { $pop: { a: 1 } } -> {}
  { a: 1 } | { $pop: { a: 1 } } -> fails TypeMismatch
  { a: [1] } | { $pop: { a: 2 } } -> fails FailedToParse
  { a: [1, 2, 3, 2] } | { $pull: { a: 2 } } -> { a: [1, 3] }
  { a: [1, 2, 3, 2] } | { $pull: { a: { $gte: 2 } } } -> { a: [1] }
  { a: [{ b: 1, c: 1 }, { b: 2 }] } | { $pull: { a: { b: 1 } } } -> { a: [{ b: 2 }] }
  { a: [{ b: [1, 2] }, { b: [3] }] } | { $pull: { a: { b: { $elemMatch: { $eq: 3 } } } } } -> { a: [{ b: [1, 2] }] }
  { a: [[1], 1] } | { $pull: { a: [1] } } -> { a: [1] }
  { a: ["ab", "cd"] } | { $pull: { a: /^a/ } } -> { a: ["cd"] }
  { a: [1, null] } | { $pull: { a: null } } -> { a: [1] }
  {} | { $pull: { a: 2 } } -> {}
  { a: 1 } | { $pull: { a: 1 } } -> fails BadValue
  { a: [1, 2, 3, 2] } | { $pullAll: { a: [2, 3] } } -> { a: [1] }
  { a: [{ b: 1, c: 1 }, { b: 1 }] } | { $pullAll: { a: [{ b: 1 }] } } -> { a: [{ b: 1, c: 1 }] }
  { a: [1] } | { $pullAll: { a: 1 } } -> fails BadValue
  { a: 1 } | { $pullAll: { a: [1] } } -> fails BadValue
changes
  { a: [1, 2, 3] } | { $inc: { "a.$[]": 1 } } -> { a: [2, 3, 4] }
  { a: [{ b: [1] }, { b: [2, 3] }] } | { $inc: { "a.$[].b.$[]": 1 } } -> { a: [{ b: [2] }, { b: [3, 4] }] }
  { a: [1, 5, 9] } | { $set: { "a.$[x]": 0 } } | { arrayFilters: [{ x: { $gte: 5 } }] } -> { a: [1, 0, 0] }
  { a: [{ b: 1, c: 1 }, { b: 2, c: 1 }] } | { $set: { "a.$[x].c": 0 } } | { arrayFilters: [{ "x.b": 2 }] } -> { a: [{ b: 1, c: 1 }, { b: 2, c: 0 }] }
  { a: [1, 5, 9] } | { $set: { "a.$": 0 } } | { query: { _id: 1, a: { $gt: 3 } } } -> { a: [1, 0, 9] }
  { a: [1] } | { $set: { "a.$": 0 } } -> fails BadValue
  { a: 1 } | { $set: { "a.$[]": 0 } } -> fails BadValue
  { a: [1] } | { $set: { "a.$[x]": 0 } } -> fails BadValue
  { a: [1] } | { $set: { "a.$[x]": 0 } } | { arrayFilters: [{ x: 1 }, { x: 2 }] } -> fails FailedToParse
  { a: [1] } | { $set: { "a.$[x]": 0 } } | { arrayFilters: [{ x: 1 }, { y: 2 }] } -> fails FailedToParse
  { a: [1] } | { $set: { "a.$[x]": 0 } } | { arrayFilters: [{ x: 1, y: 2 }] } -> fails FailedToParse
  { a: [1] } | { $set: { "a.$[X]": 0 } } | { arrayFilters: [{ X: 1 }] } -> fails BadValue
changes
  { a: 1, b: 2 } | { c: 3 } -> { c: 3 }
  { a: 1, b: 2 } | {} -> {}
  { a: 1, b: 2 } | { _id: 2 } -> fails ImmutableField
  { a: 1, b: 2 } | [{ $set: { c: { $add: ["$a", "$b"] } } }, { $unset: "a" }] -> { b: 2, c: 3 }
  { a: 1 } | [{ $replaceWith: { b: "$a" } }] -> { b: 1 }
  { a: 1 } | [{ $set: { a: { $add: ["$a", "$$by"] } } }] | { let: { by: 4 } } -> { a: 5 }
  { a: 1 } | [{ $set: { _id: 7 } }] -> fails ImmutableField
  { a: 1 } | [{ $match: { a: 1 } }] -> fails InvalidOptions
  { a: 1 } | [{ $set: { a: "$$REMOVE" } }] -> {}
  { a: { b: 1 } } | [{ $set: { "a.c": 2 } }] -> { a: { b: 1, c: 2 } }
  { a: { b: 1 } } | [{ $set: { a: { $literal: { c: 2 } } } }] -> { a: { c: 2 } }
