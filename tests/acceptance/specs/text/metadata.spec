# Metadata survives the stages that rebuild a document, and is never confused with a field of the same name.
given notes
  { _id: 1, t: "tea shop list", k: [1] }
  { _id: 2, t: "tea", k: [2], $textScore: 0, $recordId: 5, $sortKey: 6 }
when { createIndexes: "notes", indexes: [{ key: { t: "text" }, name: "words" }] }
then { ok: 1 }
when { find: "notes", filter: { _id: 2 }, projection: { t: 1 } }
docs
  { _id: 2, t: "tea" }
when { update: "notes", updates: [{ q: { _id: 2 }, u: [{ $replaceWith: { $mergeObjects: ["$$ROOT", { b: 1 }] } }] }] }
then { nModified: 1 }
when { find: "notes", filter: { _id: 2 } }
docs
  { _id: 2, t: "tea", k: [2], $textScore: 0, $recordId: 5, $sortKey: 6, b: 1 }
when { aggregate: "notes", pipeline: [{ $match: { $text: { $search: "tea" } } }, { $unwind: "$k" }, { $redact: "$$DESCEND" }, { $replaceWith: { t: "$t" } }, { $sort: { s: { $meta: "textScore" } } }], cursor: {} }
docs
  { t: "tea" }
  { t: "tea shop list" }
when { aggregate: "notes", pipeline: [{ $match: { $text: { $search: "shop" } } }, { $unionWith: { coll: "notes", pipeline: [{ $match: { $text: { $search: "list" } } }] } }, { $project: { s: { $round: [{ $meta: "textScore" }, 2] } } }], cursor: {} }
docs
  { _id: 1, s: 0.67 }
  { _id: 1, s: 0.67 }
differs Fields named like metadata
when { find: "notes", filter: { $text: { $search: "tea" } }, projection: { s: { $meta: "textScore" } }, sort: { s: { $meta: "textScore" } }, limit: 1 }
docs
  { _id: 2, t: "tea", k: [2], $textScore: 0, $recordId: 5, $sortKey: 6, b: 1, s: 1.1 }
