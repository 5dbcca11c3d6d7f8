# A collection, and a view, whose strings compare by rules of their own.
covers create insert find listIndexes
when { create: "names", collation: { locale: "en", strength: 2 } }
then { ok: 1 }
when { create: "names", collation: { locale: "en", strength: 2 } }
then { ok: 1 }
when { create: "names", collation: { locale: "en" } }
fails NamespaceExists
when { insert: "names", documents: [{ _id: "a", n: "Ada" }, { _id: "b", n: "bob" }, { _id: "c", n: "ADA" }] }
then { n: 3 }
when { insert: "names", documents: [{ _id: "A" }] }
fails DuplicateKey
when { find: "names", filter: { _id: "B" } }
docs
  { _id: "b", n: "bob" }
when { find: "names", filter: { _id: "B" }, collation: { locale: "simple" } }
docs
when { find: "names", filter: { _id: "b" }, collation: { locale: "simple" } }
docs
  { _id: "b", n: "bob" }
when { find: "names", filter: { n: "ada" }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: "a" }
  { _id: "c" }
when { count: "names", query: { n: "ada" } }
then { n: 2 }
when { distinct: "names", key: "n" }
then { values: ["Ada", "bob"] }
when { createIndexes: "names", indexes: [{ key: { n: 1 }, name: "n_1", unique: true }] }
fails DuplicateKey
when { createIndexes: "names", indexes: [{ key: { n: 1 }, name: "n_1", unique: true, collation: { locale: "simple" } }] }
then { ok: 1 }
when { createIndexes: "names", indexes: [{ key: { n: -1 }, name: "n_-1" }] }
then { ok: 1 }
when { aggregate: "names", pipeline: [{ $group: { _id: "$n", c: { $sum: 1 } } }, { $sort: { c: 1 } }, { $project: { _id: 0 } }], cursor: {} }
docs
  { c: 1 }
  { c: 2 }
# Stages that read other collections compare as the pipeline's own collection does.
when { aggregate: "names", pipeline: [{ $lookup: { from: "names", localField: "n", foreignField: "n", as: "same" } }, { $group: { _id: "$n", n: { $first: { $size: "$same" } } } }, { $sort: { n: 1 } }, { $project: { _id: 0 } }], cursor: {} }
docs
  { n: 1 }
  { n: 2 }

when { update: "names", updates: [{ q: { _id: "C" }, u: { $set: { n: "Zoe" } }, upsert: true }] }
then { n: 1, nModified: 1 }
when { findAndModify: "names", query: { n: "ZOE" }, remove: true }
then { value: { _id: "c", n: "Zoe" } }
when { explain: { find: "names", filter: { n: "BOB" } }, verbosity: "queryPlanner" }
then { ok: 1 }
when { collMod: "names", validator: { n: { $ne: "BAD" } } }
then { ok: 1 }
when { insert: "names", documents: [{ _id: "d", n: "bad" }] }
fails DocumentValidationFailure
when { create: "plain", collation: { locale: "simple" } }
then { ok: 1 }
when { create: "bad", collation: { locale: "nowhere" } }
fails BadValue

when { create: "view", viewOn: "plain", collation: { locale: "en", strength: 1 } }
then { ok: 1 }
when { insert: "plain", documents: [{ _id: 1, s: "É" }] }
then { n: 1 }
when { count: "view", query: { s: "e" } }
then { n: 1 }
when { count: "view", query: { s: "e" }, collation: { locale: "en", strength: 1 } }
then { n: 1 }
when { find: "view", filter: { s: "e" }, collation: { locale: "fr" } }
fails OptionNotSupportedOnView
when { count: "plain", query: { s: "e" } }
then { n: 0 }
when { listCollections: 1, filter: { name: "plain" } }
then { ok: 1 }

# Hashes of strings are no places among them: a hashed index of the simple order has none under another one's rules.
when { insert: "hashed", documents: [{ _id: 1, n: "Ada" }, { _id: 2, n: 5 }] }
then { n: 2 }
when { createIndexes: "hashed", indexes: [{ key: { n: "hashed" }, name: "n_hashed" }] }
then { ok: 1 }
when { find: "hashed", filter: { n: "ada" }, collation: { locale: "en", strength: 2 } }
docs
  { _id: 1, n: "Ada" }
when { find: "hashed", filter: { n: { $in: ["ada", 5] } }, collation: { locale: "en", strength: 2 }, sort: { _id: 1 } }
docs
  { _id: 1, n: "Ada" }
  { _id: 2, n: 5 }
when { find: "hashed", filter: { n: 5 }, collation: { locale: "en", strength: 2 } }
docs
  { _id: 2, n: 5 }
