# Strings by the rules of a language: filters, sorts, groups, writes, indexes, and collections of their own rules.
covers find count distinct update delete findAndModify aggregate create createIndexes
given things
  { _id: 1, s: "cote", n: 1 }
  { _id: 2, s: "Côte", n: 2 }
  { _id: 3, s: "côté", n: 3 }
  { _id: 4, s: "d10", n: 4 }
  { _id: 5, s: "d9", n: 5 }
  { _id: 6, s: null, n: 6 }
  { _id: 7, s: ["COTE", "x"], n: 7 }
  { _id: 8, s: { t: "Cote" }, n: 8 }
  { _id: 9, n: 9 }

# Equality and ranges
when { find: "things", filter: { s: "cote" }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
when { find: "things", filter: { s: "cote" }, projection: { _id: 1 }, sort: { _id: 1 }, collation: { locale: "fr", strength: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 7 }
when { find: "things", filter: { s: { $in: ["COTE", 5] } }, projection: { _id: 1 }, sort: { _id: 1 }, collation: { locale: "en", strength: 2 } }
docs
  { _id: 1 }
  { _id: 7 }
when { count: "things", query: { s: { t: "COTE" } }, collation: { locale: "en", strength: 2 } }
then { n: 1 }
when { count: "things", query: { s: { $gt: "d9" } }, collation: { locale: "en", numericOrdering: true } }
then { n: 2 }
when { count: "things", query: { s: { $ne: "COTE" } }, collation: { locale: "en", strength: 1 } }
then { n: 5 }
when { count: "things", query: { $expr: { $eq: ["$s", "COTE"] } }, collation: { locale: "en", strength: 1 } }
then { n: 3 }
# Patterns mean the strings themselves.
when { count: "things", query: { s: /^cote/ }, collation: { locale: "en", strength: 1 } }
then { n: 1 }
when { count: "things", query: { n: 3 }, collation: { locale: "en", strength: 1 } }
then { n: 1 }

# Order
when { find: "things", filter: { n: { $lt: 6 } }, sort: { s: 1 }, projection: { s: 1, _id: 0 } }
docs
  { s: "Côte" }
  { s: "cote" }
  { s: "côté" }
  { s: "d10" }
  { s: "d9" }
when { find: "things", filter: { n: { $lt: 6 } }, sort: { s: 1 }, projection: { s: 1, _id: 0 }, collation: { locale: "en", numericOrdering: true } }
docs
  { s: "cote" }
  { s: "Côte" }
  { s: "côté" }
  { s: "d9" }
  { s: "d10" }
when { find: "things", filter: { n: { $lt: 3 } }, sort: { s: -1 }, skip: 1, limit: 1, projection: { s: 1, _id: 0 }, collation: { locale: "en" } }
docs
  { s: "cote" }
when { distinct: "things", key: "s", query: { n: { $lt: 4 } }, collation: { locale: "en", strength: 1 } }
then { ok: 1 }
when { aggregate: "things", pipeline: [{ $match: { n: { $lt: 4 } } }, { $group: { _id: "$s", n: { $sum: 1 } } }, { $project: { _id: 0 } }], cursor: {}, collation: { locale: "en", strength: 1 } }
docs
  { n: 3 }
when { aggregate: "things", pipeline: [{ $match: { n: { $in: [1, 2, 4] } } }, { $group: { _id: null, max: { $max: "$s" }, set: { $addToSet: { $substrCP: ["$s", 0, 1] } } } }, { $project: { _id: 0, max: 1, n: { $size: "$set" } } }], cursor: {}, collation: { locale: "en", strength: 1 } }
docs
  { max: "d10", n: 2 }
when { aggregate: "things", pipeline: [{ $match: { n: { $lt: 3 } } }, { $lookup: { from: "things", localField: "s", foreignField: "s", as: "same" } }, { $project: { _id: 1, n: { $size: "$same" } } }, { $sort: { _id: 1 } }], cursor: {}, collation: { locale: "en", strength: 1 } }
docs
  { _id: 1, n: 4 }
  { _id: 2, n: 4 }
when { aggregate: "things", pipeline: [{ $match: { n: 1 } }, { $project: { _id: 0, cmp: { $cmp: ["$s", "COTE"] }, in: { $in: ["CÔTÉ", ["$s"]] }, set: { $setUnion: [["a"], ["A"]] } } }], cursor: {}, collation: { locale: "en", strength: 1 } }
docs
  { cmp: 0, in: true, set: ["a"] }

# Writes
when { update: "things", updates: [{ q: { s: "COTE" }, u: { $set: { hit: 1 } }, multi: true, collation: { locale: "en", strength: 1 } }] }
then { n: 4, nModified: 4 }
when { update: "things", updates: [{ q: { _id: 7 }, u: { $pull: { s: "cote" } }, collation: { locale: "en", strength: 1 } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 7 }, u: { $addToSet: { s: "X" } }, collation: { locale: "en", strength: 1 } }] }
then { n: 1, nModified: 0 }
when { findAndModify: "things", query: { s: "D10" }, update: { $inc: { n: 100 } }, new: true, collation: { locale: "en", strength: 2 } }
then { value: { _id: 4, s: "d10", n: 104 } }
when { delete: "things", deletes: [{ q: { s: "CÔTÉ" }, limit: 0, collation: { locale: "en", strength: 2 } }] }
then { n: 1 }
when { count: "things" }
then { n: 8 }

# Indexes: by the same rules they bound and sort, by others they help with what is no string.
when { createIndexes: "things", indexes: [{ key: { s: 1 }, name: "s_en", collation: { locale: "en", strength: 2 } }] }
then { ok: 1 }
when { find: "things", filter: { s: "COTE" }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "s_en", collation: { locale: "en", strength: 2 } }
docs
  { _id: 1 }
when { find: "things", filter: { s: "COTE" }, hint: "s_en" }
docs
when { find: "things", filter: { s: "cote" }, projection: { _id: 1 }, hint: "s_en" }
docs
  { _id: 1 }
when { count: "things", query: { s: null }, hint: "s_en" }
then { n: 2 }
when { find: "things", filter: { s: { $gte: "c", $lt: "d" } }, projection: { s: 1, _id: 0 }, sort: { s: -1 }, collation: { locale: "en", strength: 2 } }
docs
  { s: "Côte" }
  { s: "cote" }
when { find: "things", filter: { s: { $gte: "C" } }, projection: { _id: 0, s: 1 }, sort: { s: 1 }, collation: { locale: "en", strength: 2 } }
docs
  { s: "cote" }
  { s: "Côte" }
  { s: "d10" }
  { s: "d9" }
  { s: ["x"] }
when { listIndexes: "things" }
then { ok: 1 }

# Wrong ones
when { find: "things", collation: { locale: "xx_nowhere" } }
fails BadValue
when { find: "things", collation: { strength: 1 } }
fails IDLFailedToParse
when { find: "things", collation: { locale: "en", strength: 9 } }
fails BadValue
when { find: "things", collation: { locale: "en", nothing: 1 } }
fails IDLUnknownField
when { find: "things", collation: { locale: "en", caseFirst: "always" } }
fails BadValue
when { find: "things", collation: { locale: "simple", strength: 9 } }
fails BadValue
when { find: "things", collation: { locale: 1 } }
fails TypeMismatch
# Tools name the version of the server a dump comes from.
when { find: "things", collation: { locale: "en", version: "57.1" }, filter: { _id: 1 } }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { n: 1 }, name: "n_xx", collation: { locale: "xx" } }] }
fails BadValue
when { count: "things", collation: {} }
then { n: 8 }
