# Documents that become a collection of their own.
covers $out
given things
  { _id: 1, k: "a", n: 1 }
  { _id: 2, k: "b", n: 2 }
  { _id: 3, k: "a", n: 3 }
when { aggregate: "things", pipeline: [{ $group: { _id: "$k", n: { $sum: "$n" } } }, { $out: "sums" }], cursor: {} }
docs
when { find: "sums", sort: { _id: 1 } }
docs
  { _id: "a", n: 4 }
  { _id: "b", n: 2 }

# In place of what was there; indexes and validators stay.
when { createIndexes: "sums", indexes: [{ key: { n: 1 }, name: "n_1", unique: true }] }
then { ok: 1 }
when { collMod: "sums", validator: { n: { $gte: 0 } } }
then { ok: 1 }
when { aggregate: "things", pipeline: [{ $match: { n: { $gt: 1 } } }, { $project: { n: 1 } }, { $out: { db: "spec_stage_out", coll: "sums" } }], cursor: {} }
docs
when { find: "sums", sort: { _id: 1 } }
docs
  { _id: 2, n: 2 }
  { _id: 3, n: 3 }
when { find: "sums", filter: { n: 3 }, hint: "n_1" }
docs
  { _id: 3, n: 3 }
when { insert: "sums", documents: [{ _id: 9, n: -1 }] }
fails DocumentValidationFailure

# All or nothing
when { aggregate: "things", pipeline: [{ $project: { n: { $literal: 1 } } }, { $out: "sums" }], cursor: {} }
fails DuplicateKey
when { aggregate: "things", pipeline: [{ $project: { n: { $subtract: [0, "$n"] } } }, { $out: "sums" }], cursor: {} }
fails DocumentValidationFailure
when { aggregate: "things", pipeline: [{ $project: { n: { $subtract: [0, "$n"] } } }, { $out: "sums" }], cursor: {}, bypassDocumentValidation: true }
docs
when { count: "sums" }
then { n: 3 }
when { listCollections: 1, filter: { name: { $regex: "^tmp" } } }
docs
when { aggregate: "things", pipeline: [{ $match: { n: 100 } }, { $out: "sums" }], cursor: {} }
docs
when { count: "sums" }
then { n: 0 }

# Over a view, over documents, into another database
when { create: "view", viewOn: "things", pipeline: [{ $match: { k: "a" } }] }
then { ok: 1 }
when { aggregate: "view", pipeline: [{ $out: { db: "spec_stage_out_other", coll: "made" } }], cursor: {} }
docs
when spec_stage_out_other { count: "made" }
then { n: 2 }
when spec_stage_out_other { dropDatabase: 1 }
then { ok: 1 }
when { aggregate: 1, pipeline: [{ $documents: [{ _id: 1, x: 1 }] }, { $out: "made" }], cursor: {} }
docs
when { find: "made" }
docs
  { _id: 1, x: 1 }

when { aggregate: "things", pipeline: [{ $out: "made" }, { $match: {} }], cursor: {} }
fails Location40601
when { aggregate: "things", pipeline: [{ $out: 1 }], cursor: {} }
fails Location16990
when { aggregate: "things", pipeline: [{ $out: { db: "x" } }], cursor: {} }
fails IDLFailedToParse
when { aggregate: "things", pipeline: [{ $out: { coll: "x", nothing: 1 } }], cursor: {} }
fails IDLUnknownField
when { aggregate: "things", pipeline: [{ $out: { db: "admin", coll: "x" } }], cursor: {} }
fails Location31321
when { aggregate: "things", pipeline: [{ $facet: { a: [{ $out: "x" }] } }], cursor: {} }
fails Location40600
when { aggregate: "things", pipeline: [{ $lookup: { from: "things", as: "x", pipeline: [{ $out: "x" }] } }], cursor: {} }
fails Location51047
when { aggregate: "things", pipeline: [{ $out: "view" }], cursor: {} }
fails CommandNotSupportedOnView
when { create: "bad", viewOn: "things", pipeline: [{ $out: "x" }] }
fails OptionNotSupportedOnView
when { update: "things", updates: [{ q: {}, u: [{ $out: "x" }] }] }
fails InvalidOptions
when { explain: { aggregate: "things", pipeline: [{ $match: { n: 1 } }, { $out: "explained" }], cursor: {} }, verbosity: "queryPlanner" }
then { ok: 1 }
when { count: "explained" }
then { n: 0 }

# Into a time series: made, replaced as it is, never made of another collection.
given measured
  { _id: 1, at: { $date: "2026-01-01T00:00:00Z" }, s: 1, v: 5 }
  { _id: 2, at: { $date: "2026-01-02T00:00:00Z" }, s: 2, v: 6 }
when { aggregate: "measured", pipeline: [{ $out: { db: "spec_stage_out", coll: "series", timeseries: { timeField: "at", metaField: "s", granularity: "hours" } } }], cursor: {} }
docs
when { listCollections: 1, filter: { name: "series" }, nameOnly: true }
docs
  { name: "series", type: "timeseries" }
when { listIndexes: "series" }
docs
  { v: 2, key: { s: 1, at: 1 }, name: "s_1_at_1" }
differs Time series
when { find: "series", sort: { at: 1 } }
docs
  { _id: 1, at: { $date: "2026-01-01T00:00:00Z" }, s: 1, v: 5 }
  { _id: 2, at: { $date: "2026-01-02T00:00:00Z" }, s: 2, v: 6 }
when { aggregate: "measured", pipeline: [{ $match: { v: 5 } }, { $out: { db: "spec_stage_out", coll: "series", timeseries: { timeField: "at", metaField: "s", granularity: "hours" } } }], cursor: {} }
docs
when { count: "series" }
then { n: 1 }
when { aggregate: "measured", pipeline: [{ $out: { db: "spec_stage_out", coll: "series", timeseries: { timeField: "v" } } }], cursor: {} }
fails Location7406103
differs Lenient aggregation arguments
when { aggregate: "measured", pipeline: [{ $out: { db: "spec_stage_out", coll: "series", timeseries: { timeField: "at" } } }], cursor: {} }
docs
differs Administrative commands that MongoDB rejects
when { listCollections: 1, filter: { name: "series", "options.timeseries.metaField": "s", "options.timeseries.granularity": "hours" }, nameOnly: true }
docs
  { name: "series", type: "timeseries" }
when { aggregate: "measured", pipeline: [{ $out: { db: "spec_stage_out", coll: "made", timeseries: { timeField: "at" } } }], cursor: {} }
fails Location7268700
when { aggregate: "measured", pipeline: [{ $unset: "at" }, { $out: { db: "spec_stage_out", coll: "none", timeseries: { timeField: "at" } } }], cursor: {} }
fails BadValue
when { aggregate: "measured", pipeline: [{ $out: { coll: "none", timeseries: 1 } }], cursor: {} }
fails TypeMismatch
when { aggregate: "measured", pipeline: [{ $merge: { into: { coll: "none", timeseries: { timeField: "at" } } } }], cursor: {} }
fails IDLUnknownField
when { listCollections: 1, filter: { name: "none" } }
docs
