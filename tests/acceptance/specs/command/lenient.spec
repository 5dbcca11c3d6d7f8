# Input that MongoDB rejects, and that programs written for earlier releases may send.
given things
  { _id: 1, a: [{ x: 1 }], t: "Tea" }
  { _id: 2, a: [{ x: 2 }], t: "milk" }
finds
differs $expr in $elemMatch
  { a: { $elemMatch: { $expr: { $eq: ["$x", 2] } } } } -> [2]
values
differs Lenient aggregation arguments
  { $dateAdd: { startDate: "$$NOW", unit: "days", amount: null } } -> null
differs Lenient arguments
when { count: "things", query: { t: "tea" }, collation: { locale: "en-US", strength: 1 } }
then { n: 1 }
differs $collStats on a missing collection
when { aggregate: "missing", pipeline: [{ $collStats: { storageStats: {} } }, { $project: { n: "$storageStats.count" } }], cursor: {} }
docs
  { n: 0 }

when { createIndexes: "things", indexes: [{ key: { t: "text" }, name: "t" }] }
then { ok: 1 }
differs Null text language
when { insert: "things", documents: [{ _id: 3, t: "cups", language: null }] }
then { n: 1 }
differs Null text language
when { count: "things", query: { $text: { $search: "cup" } } }
then { n: 1 }
