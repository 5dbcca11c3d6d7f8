# Positional operators, paths that cannot be followed, and arrays within arrays.
covers $set $inc $pull $push $rename
given things
changes
  # Array filters see the document as it was before the update.
  { a: [{ n: 5 }] } | { $inc: { "a.$[i].n": -5, "a.$[i].sold": 5 } } | { arrayFilters: [{ "i.n": { $gte: 5 } }] } -> { a: [{ n: 0, sold: 5 }] }
  { a: [1, 2] } | { $set: { "a.$[i]": 2, "a.$[j]": 1 } } | { arrayFilters: [{ i: 1 }, { j: 2 }] } -> { a: [2, 1] }
  { a: [1] } | { $inc: { "a.$[i]": 1, "a.$[j]": 1 } } | { arrayFilters: [{ i: { $gt: 0 } }, { j: { $lt: 9 } }] } -> fails ConflictingUpdateOperators
  { a: [1, 2] } | { $set: { "a.$[]": 5, "a.0": 6 } } -> fails ConflictingUpdateOperators
  { a: [1, 2] } | { $set: { "a.$": 5, "a.0": 6 } } | { query: { a: 1 } } -> fails ConflictingUpdateOperators
  # $ is the position at which the filter matched.
  { a: [{ k: 1 }, { k: 2 }] } | { $set: { "a.$.z": 1 } } | { query: { "a.0.k": 1, "a.k": 2 } } -> { a: [{ k: 1 }, { k: 2, z: 1 }] }
  { a: [{ b: [{ x: 1 }, { x: 2 }] }] } | { $set: { "a.0.b.$.z": 1 } } | { query: { "a.0.b.x": 2 } } -> { a: [{ b: [{ x: 1 }, { x: 2, z: 1 }] }] }
  { a: [1, 2], b: [5, 6] } | { $set: { "b.$": 0 } } | { query: { a: 2 } } -> { a: [1, 2], b: [5, 0] }
  differs Positional $ with several conditions
  { a: [{ k: 1 }, { k: 1, j: 2 }] } | { $set: { "a.$": 0 } } | { query: { "a.k": 1, "a.j": 2 } } -> { a: [{ k: 1 }, 0] }
  differs Positional $ with several conditions
  { a: [1, 2], b: [5, 6] } | { $set: { "a.$": 0 } } | { query: { a: 2, b: 5 } } -> { a: [1, 0], b: [5, 6] }
  # Elements that are arrays.
  { a: [[1, 2], [3]] } | { $pull: { a: { $ne: 1 } } } -> { a: [[1, 2]] }
  { a: [{ x: 2 }, [{ x: 1 }]] } | { $pull: { a: { x: { $ne: 1 } } } } -> { a: [[{ x: 1 }]] }
  { a: [1, [1], [1, 2]] } | { $pull: { a: { $in: [1] } } } -> { a: [] }
  { a: [{ x: [5, 0] }] } | { $push: { a: { $each: [{ x: [2] }], $sort: { x: 1 }, $slice: 1 } } } -> { a: [{ x: [2] }] }
  { a: [1] } | { $push: { a: { $each: [2], $slice: -9223372036854775808 } } } -> { a: [1, 2] }
  # Paths.
  { } | { $set: { "a.10": 1, "a.2": 1, "a.01": 1, "a.0": 1 } } -> { a: { "0": 1, "01": 1, "2": 1, "10": 1 } }
  { a: [{ b: [1] }] } | { $pull: { "a.b": 1 } } -> fails PathNotViable
  { a: 1 } | { $pop: { "a.b": 1 } } -> fails PathNotViable
  { a: [{ b: 1 }] } | { $rename: { "a.b": "z" } } -> fails PathNotViable
  { a: [1] } | { $rename: { "a.5": "b" } } -> { a: [1] }
  { a: [1, 2] } | { $set: { "a.01": 5 } } -> { a: [1, 5] }
  { p: { $k: 1 } } | { $inc: { "p.$k": 1 }, $set: { "q.$k.z": 2 } } -> { p: { $k: 2 }, q: { $k: { z: 2 } } }
  { } | { $set: { $k: 2 } } -> fails DollarPrefixedFieldName
  { } | { $set: { _id: 1.0 } } -> fails ImmutableField
upserts
  { _id: 1 } | { $set: { $k: 2 } } -> { _id: 1, $k: 2 }
  { "_id.x": 1 } | { m: 1 } -> fails NotExactValueField
  { a: { $all: [1, 2] } } | { $set: { m: 1 } } -> fails NotSingleValueField
  { _id: 1, a: { $in: [2, 2] } } | { $set: { m: 1 } } -> { _id: 1, a: 2, m: 1 }
# An invalid projection of findAndModify changes nothing.
given things
  { _id: 1, n: 1, l: [1, 2] }
when { findAndModify: "things", query: { _id: 1 }, remove: true, fields: { l: 1, n: 0 } }
fails Location31254
when { findAndModify: "things", query: { _id: 1, l: 2 }, update: { $inc: { "l.$": 1 } }, fields: { "l.$": 1 }, new: true }
fails BadValue
# A replacement is a no-op only if it repeats the _id too.
when { update: "things", updates: [{ q: { _id: 1 }, u: { _id: 1, n: 1, l: [1, 2] } }] }
then { n: 1, nModified: 0 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { n: 1, l: [1, 2] } }] }
then { n: 1, nModified: 1 }
when { findAndModify: "things", query: { _id: 1 }, update: [{ $replaceWith: { b: "$n", _id: "$_id" } }], new: true }
then { value: { _id: 1, b: 1 } }
