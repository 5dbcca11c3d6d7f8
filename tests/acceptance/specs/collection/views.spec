# Names for what a pipeline makes of a collection.
covers create drop find count distinct aggregate explain listCollections
given things
  { _id: 1, k: "a", n: 1, tags: [1, 2] }
  { _id: 2, k: "b", n: 2, tags: [2, 3] }
  { _id: 3, k: "a", n: 3 }
  { _id: 4, k: "c", n: 4, hidden: true }
given names
  { _id: "a", text: "first" }
  { _id: "b", text: "second" }

when { create: "seen", viewOn: "things", pipeline: [{ $match: { hidden: { $ne: true } } }, { $addFields: { twice: { $multiply: ["$n", 2] } } }] }
then { ok: 1 }
when { create: "sums", viewOn: "seen", pipeline: [{ $group: { _id: "$k", sum: { $sum: "$twice" } } }] }
then { ok: 1 }
when { create: "all", viewOn: "things" }
then { ok: 1 }
when { create: "none", viewOn: "nothing", pipeline: [] }
then { ok: 1 }
when { create: "joined", viewOn: "seen", pipeline: [{ $lookup: { from: "names", localField: "k", foreignField: "_id", as: "name" } }, { $project: { text: "$name.text" } }] }
then { ok: 1 }
when { create: "seen", viewOn: "things", pipeline: [{ $match: { hidden: { $ne: true } } }, { $addFields: { twice: { $multiply: ["$n", 2] } } }] }
then { ok: 1 }

# Finds
when { find: "seen", sort: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 1, tags: [1, 2], twice: 2 }
  { _id: 2, k: "b", n: 2, tags: [2, 3], twice: 4 }
  { _id: 3, k: "a", n: 3, twice: 6 }
when { find: "seen", filter: { twice: { $gte: 4 } }, sort: { n: -1 }, skip: 1, limit: 1, projection: { twice: 1 } }
docs
  { _id: 2, twice: 4 }
when { find: "seen", sort: { _id: 1 }, projection: { k: 1 }, batchSize: 1 }
docs
  { _id: 1, k: "a" }
  { _id: 2, k: "b" }
  { _id: 3, k: "a" }
when { find: "sums", sort: { _id: 1 } }
docs
  { _id: "a", sum: 8 }
  { _id: "b", sum: 4 }
when { find: "none" }
docs
when { find: "joined", sort: { _id: 1 } }
docs
  { _id: 1, text: ["first"] }
  { _id: 2, text: ["second"] }
  { _id: 3, text: ["first"] }
when { find: "seen", filter: { $expr: { $eq: ["$n", "$$x"] } }, let: { x: 2 }, projection: { _id: 1 } }
docs
  { _id: 2 }

# Other reads
when { count: "seen" }
then { n: 3 }
when { count: "seen", query: { n: { $gt: 1 } }, skip: 1 }
then { n: 1 }
when { count: "none" }
then { n: 0 }
differs Views
when { distinct: "seen", key: "tags" }
then { values: [1, 2, 3] }
when { distinct: "sums", key: "sum", query: { _id: "a" } }
then { values: [8] }
when { aggregate: "all", pipeline: [{ $group: { _id: null, n: { $sum: "$n" } } }], cursor: {} }
docs
  { _id: null, n: 10 }
when { aggregate: "sums", pipeline: [{ $match: { sum: { $gt: 4 } } }], cursor: {} }
docs
  { _id: "a", sum: 8 }
when { aggregate: "sums", pipeline: [], cursor: { batchSize: 0 } }
docs any order
  { _id: "a", sum: 8 }
  { _id: "b", sum: 4 }
when { aggregate: "names", pipeline: [{ $lookup: { from: "sums", localField: "_id", foreignField: "_id", as: "sum" } }, { $sort: { _id: 1 } }, { $project: { n: "$sum.sum" } }], cursor: {} }
docs
  { _id: "a", n: [8] }
  { _id: "b", n: [4] }
when { aggregate: "names", pipeline: [{ $match: { _id: "a" } }, { $unionWith: { coll: "sums", pipeline: [{ $match: { _id: "b" } }] } }], cursor: {} }
docs any order
  { _id: "a", text: "first" }
  { _id: "b", sum: 4 }
when { explain: { find: "seen", filter: { n: 1 } }, verbosity: "queryPlanner" }
then { ok: 1 }
when { explain: { count: "sums" } }
then { ok: 1 }

# What they are listed as, and changed
when { listCollections: 1, filter: { type: "view" }, nameOnly: true }
docs any order
  { name: "all", type: "view" }
  { name: "joined", type: "view" }
  { name: "none", type: "view" }
  { name: "seen", type: "view" }
  { name: "sums", type: "view" }
when { listCollections: 1, filter: { name: "all" } }
docs
  { name: "all", type: "view", options: { viewOn: "things", pipeline: [] }, info: { readOnly: true } }
when { collMod: "all", viewOn: "things", pipeline: [{ $match: { n: 4 } }, { $project: { n: 1 } }] }
then { ok: 1 }
when { find: "all" }
docs
  { _id: 4, n: 4 }
when { drop: "none" }
then { ok: 1 }
when { create: "none" }
then { ok: 1 }

# Not on views
when { insert: "seen", documents: [{ _id: 9 }] }
fails CommandNotSupportedOnView
when { update: "seen", updates: [{ q: {}, u: { $set: { a: 1 } } }] }
fails CommandNotSupportedOnView
when { update: "seen", updates: [{ q: {}, u: { $set: { a: 1 } }, multi: true }] }
fails CommandNotSupportedOnView
when { delete: "seen", deletes: [{ q: {}, limit: 0 }] }
fails CommandNotSupportedOnView
when { findAndModify: "seen", query: {}, remove: true }
fails CommandNotSupportedOnView
when { createIndexes: "seen", indexes: [{ key: { a: 1 }, name: "a_1" }] }
fails CommandNotSupportedOnView
when { dropIndexes: "seen", index: "*" }
fails CommandNotSupportedOnView
when { listIndexes: "seen" }
fails CommandNotSupportedOnView
when { collStats: "seen" }
fails CommandNotSupportedOnView
when { aggregate: "seen", pipeline: [{ $collStats: { count: {} } }], cursor: {} }
fails CommandNotSupportedOnView
when { collMod: "seen", validator: { a: 1 } }
fails InvalidOptions
when { collMod: "things", viewOn: "names", pipeline: [] }
fails InvalidOptions
when { find: "seen", showRecordId: true }
fails InvalidPipelineOperator
when { count: "things" }
then { n: 4 }

# Wrong definitions
when { create: "seen", viewOn: "names" }
fails NamespaceExists
when { create: "things", viewOn: "names" }
fails NamespaceExists
when { create: "self", viewOn: "self" }
fails GraphContainsCycle
when { collMod: "seen", viewOn: "sums", pipeline: [] }
fails GraphContainsCycle
when { collMod: "seen", viewOn: "things", pipeline: [{ $lookup: { from: "joined", localField: "a", foreignField: "b", as: "c" } }] }
fails GraphContainsCycle
when { create: "bad", viewOn: "things", pipeline: [{ $nothing: 1 }] }
fails Location40324
when { create: "bad", viewOn: "things", pipeline: [{ $documents: [] }] }
fails InvalidNamespace
when { create: "bad", viewOn: "things", pipeline: [{ $match: { $nothing: 1 } }] }
fails BadValue
differs Options that cannot take effect
when { create: "bad", viewOn: "things", capped: true, size: 1000 }
fails InvalidOptions
when { create: "bad", pipeline: [] }
fails InvalidOptions
when { create: "bad", viewOn: "" }
fails BadValue
