# An index becomes unique in two steps: first no more equal keys are let in, then those that are there must have gone.
covers collMod
shapes node
given twins
  { _id: 1, a: 1 }
  { _id: 2, a: 1 }
  { _id: 3, a: 2 }
when { createIndexes: "twins", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1 }
when { collMod: "twins", index: { name: "a_1", unique: true } }
fails InvalidOptions
when { collMod: "twins", index: { name: "a_1", prepareUnique: true } }
then { prepareUnique_old: false, prepareUnique_new: true }
when { listIndexes: "twins" }
docs
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { a: 1 }, name: "a_1", prepareUnique: true }
when { insert: "twins", documents: [{ _id: 4, a: 1 }] }
fails DuplicateKey
when { insert: "twins", documents: [{ _id: 4, a: 4 }] }
then { n: 1 }
when { update: "twins", updates: [{ q: { _id: 4 }, u: { $set: { a: 2 } } }] }
fails DuplicateKey
when { update: "twins", updates: [{ q: { _id: 2 }, u: { $set: { b: 2 } } }] }
then { nModified: 1 }
when { collMod: "twins", index: { keyPattern: { a: 1 }, unique: true }, dryRun: true }
fails CannotConvertIndexToUnique
when { collMod: "twins", index: { keyPattern: { a: 1 }, unique: true } }
then { code: 359, violations: [{ ids: [1, 2] }] }
when { delete: "twins", deletes: [{ q: { _id: 2 }, limit: 1 }] }
then { n: 1 }
when { collMod: "twins", index: { keyPattern: { a: 1 }, unique: true }, dryRun: true }
then { ok: 1 }
when { collMod: "twins", index: { keyPattern: { a: 1 }, unique: true } }
then { unique_new: true }
when { listIndexes: "twins" }
docs
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { a: 1 }, name: "a_1", unique: true }
when { collMod: "twins", index: { name: "a_1", unique: false } }
fails BadValue
# Time series and clustered collections: when documents expire.
when { create: "series", timeseries: { timeField: "t" } }
then { ok: 1 }
when { collMod: "series", expireAfterSeconds: 1000000000, timeseries: { granularity: "minutes" } }
then { ok: 1 }
differs Administrative commands that MongoDB rejects
when { listCollections: 1, filter: { name: "series", "options.expireAfterSeconds": 1000000000, "options.timeseries.granularity": "minutes" }, nameOnly: true }
docs
  { name: "series", type: "timeseries" }
when { collMod: "series", timeseries: { granularity: "seconds" } }
fails InvalidOptions
when { collMod: "series", expireAfterSeconds: "off" }
then { ok: 1 }
when { collMod: "series", expireAfterSeconds: "never" }
fails InvalidOptions
when { collMod: "twins", expireAfterSeconds: 5 }
fails InvalidOptions
