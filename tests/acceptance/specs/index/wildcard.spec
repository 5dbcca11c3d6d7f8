# Wildcard indexes: keys are paths and values; a missing field has none, so null is not looked for in them.
covers createIndexes
given things
  { _id: 1, a: { b: 5, c: "x" }, t: ["p", "q"] }
  { _id: 2, a: { b: 7 }, t: [] }
  { _id: 3, a: { b: [1, { d: 9 }] }, n: null }
  { _id: 4, z: NaN }
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "all" }, { key: { "a.$**": -1 }, name: "below" }, { key: { z: 1, "$**": 1 }, name: "with", wildcardProjection: { z: 0, _id: 0 } }] }
then { ok: 1 }
when { find: "things", filter: { "a.b": { $gte: 5 } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "all" }
docs
  { _id: 1 }
  { _id: 2 }
when { find: "things", filter: { "a.b": { $gte: 5 } }, projection: { _id: 1 }, sort: { "a.b": -1 }, hint: "below" }
docs
  { _id: 2 }
  { _id: 1 }
when { find: "things", filter: { "a.b.d": 9 }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 3 }
when { find: "things", filter: { t: "q" }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 1 }
when { find: "things", filter: { t: [] }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 2 }
differs Choice of a plan
when { find: "things", filter: { t: ["p", "q"] }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 1 }
when { find: "things", filter: { n: { $exists: true } }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 3 }
when { find: "things", filter: { a: { $exists: true } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "all" }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
when { find: "things", filter: { z: NaN, t: "q" }, hint: "with" }
docs
when { find: "things", filter: { z: NaN }, hint: "with" }
docs
  { _id: 4, z: NaN }
# What the index does not have is found without it, and a hint says so.
when { find: "things", filter: { n: null }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
when { find: "things", filter: { n: null }, hint: "all" }
fails NoQueryExecutionPlans
when { find: "things", filter: { a: { b: 7 } }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { find: "things", filter: {}, hint: "all" }
fails NoQueryExecutionPlans
when { update: "things", updates: [{ q: { "a.b": 7 }, u: { $set: { "a.b": 8 } }, hint: "all" }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { "a.b": 8 }, projection: { _id: 1 }, hint: "all" }
docs
  { _id: 2 }
when { delete: "things", deletes: [{ q: { "a.c": "x" }, limit: 0, hint: "all" }] }
then { n: 1 }
when { count: "things", query: { "a.b": { $exists: true } }, hint: "all" }
then { n: 2 }
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "u", unique: true }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "s", sparse: true }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1, "$**": 1 }, name: "o" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "a.$**": 1, "b.$**": 1 }, name: "o" }] }
fails Location7246201
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "o", wildcardProjection: {} }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "o", wildcardProjection: 1 }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { "a.$**": 1 }, name: "o", wildcardProjection: { b: 1 } }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "o", wildcardProjection: { b: 1 } }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "o", wildcardProjection: { a: 1, b: 0 } }] }
fails Location31254
when { dropIndexes: "things", index: { "$**": 1 } }
then { ok: 1 }
when { find: "things", filter: { "a.b": 8 }, hint: "all" }
fails BadValue
# One document has an entry for each path below the wildcard: behind a range of another field it is met several times, and found once.
when { insert: "paths", documents: [{ _id: 1, b: 3, a: { a: { b: "A" }, b: 1, c: { a: 3 } }, c: "x" }] }
then { n: 1 }
when { createIndexes: "paths", indexes: [{ key: { b: -1, "a.$**": 1, c: 1 }, name: "behind" }] }
then { ok: 1 }
when { find: "paths", filter: { "a.b": { $in: [1, false] }, b: { $gt: 1 } }, projection: { _id: 1 }, hint: "behind" }
docs
  { _id: 1 }
