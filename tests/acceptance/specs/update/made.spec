covers update
given made
upserts
  { a: 1 } | { $set: { b: 2 } } -> { a: 1, b: 2 }
  { a: { $eq: 1 } } | { $set: { b: 2 } } -> { a: 1, b: 2 }
  { a: { $gt: 1 } } | { $set: { b: 2 } } -> { b: 2 }
  { a: { $in: [1] } } | { $set: { b: 2 } } -> { a: 1, b: 2 }
  { a: { $in: [1, 2] } } | { $set: { b: 2 } } -> { b: 2 }
  { a: { $all: [1] } } | { $set: { b: 2 } } -> { a: 1, b: 2 }
  differs Field order of upserts
  { $and: [{ a: 1 }, { c: 3 }] } | { $set: { b: 2 } } -> { a: 1, c: 3, b: 2 }
  { $or: [{ a: 1 }] } | { $set: { b: 2 } } -> { a: 1, b: 2 }
  { $or: [{ a: 1 }, { a: 2 }] } | { $set: { b: 2 } } -> { b: 2 }
  differs Field order of upserts
  { "a.b": 1, "a.c": 2 } | { $set: { "a.d": 3 } } -> { a: { b: 1, c: 2, d: 3 } }
  { a: /x/ } | { $set: { b: 2 } } -> { b: 2 }
  { a: null } | { $set: { b: 2 } } -> { a: null, b: 2 }
  { a: [1, 2] } | { $push: { a: 3 } } -> { a: [1, 2, 3] }
  { a: 1 } | { $inc: { a: 1 } } -> { a: 2 }
  { a: 1 } | { $unset: { a: 1 } } -> {}
  { a: 1 } | { $setOnInsert: { b: 2 }, $set: { c: 3 } } -> { a: 1, b: 2, c: 3 }
  { _id: 7 } | { $set: { b: 2 } } -> { _id: 7, b: 2 }
  { _id: 7, a: 1 } | { b: 2 } -> { _id: 7, b: 2 }
  { a: 1 } | { b: 2 } -> { b: 2 }
  { a: 1 } | { _id: 8, b: 2 } -> { _id: 8, b: 2 }
  { a: 1 } | {} -> {}
  { a: 1 } | [{ $set: { b: { $add: ["$a", 1] } } }] -> { a: 1, b: 2 }
  { _id: 7 } | [{ $replaceWith: { b: 2 } }] -> { _id: 7, b: 2 }
  { a: 1 } | { $set: { "l.$[x]": 1 } } | { arrayFilters: [{ x: 1 }] } -> fails BadValue
  { _id: 7 } | { $set: { _id: 8 } } -> fails ImmutableField
  { _id: 7 } | { _id: 8 } -> fails ImmutableField
  { a: 1, $and: [{ a: 2 }] } | { $set: { b: 2 } } -> fails NotSingleValueField
  { "a.b": 1, a: { b: 1 } } | { $set: { b: 2 } } -> fails NotSingleValueField
  { $expr: { $eq: ["$a", 1] } } | { $set: { b: 2 } } -> fails QueryFeatureNotAllowed
  { a: { $elemMatch: { b: 1 } } } | { $set: { b: 2 } } -> { b: 2 }
  { a: { $not: { $eq: 1 } } } | { $set: { b: 2 } } -> { b: 2 }
  { a: { $exists: true } } | { $set: { b: 2 } } -> { b: 2 }
