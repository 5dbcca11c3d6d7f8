# Documents written into a collection, matched by what names them.
covers $merge
given things
  { _id: 1, k: "a", n: 10 }
  { _id: 2, k: "b", n: 20 }
  { _id: 3, k: "c", n: 30 }
given target
  { _id: 1, old: true, n: 1 }
  { _id: 9, old: true }

# The usual way: fields are merged, what is new is inserted.
when { aggregate: "things", pipeline: [{ $match: { _id: { $lt: 3 } } }, { $merge: { into: "target" } }], cursor: {} }
docs
when { find: "target", sort: { _id: 1 } }
docs
  { _id: 1, old: true, n: 10, k: "a" }
  { _id: 2, k: "b", n: 20 }
  { _id: 9, old: true }
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: "replace", whenNotMatched: "discard" } }], cursor: {} }
docs
when { find: "target", sort: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 10 }
  { _id: 2, k: "b", n: 20 }
  { _id: 9, old: true }
when { aggregate: "things", pipeline: [{ $addFields: { n: 0 } }, { $merge: { into: "target", whenMatched: "keepExisting" } }], cursor: {} }
docs
when { find: "target", sort: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 10 }
  { _id: 2, k: "b", n: 20 }
  { _id: 3, k: "c", n: 0 }
  { _id: 9, old: true }
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: [{ $set: { n: { $add: ["$n", "$$new.n", "$$more"] } } }], let: { new: "$$ROOT", more: { $multiply: ["$n", 100] } } } }], cursor: {} }
docs
when { find: "target", sort: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 1020 }
  { _id: 2, k: "b", n: 2040 }
  { _id: 3, k: "c", n: 3030 }
  { _id: 9, old: true }
when { aggregate: "things", pipeline: [{ $addFields: { _id: { $add: ["$_id", 100] } } }, { $merge: { into: "target", whenMatched: [{ $set: { never: 1 } }] } }], cursor: {} }
docs
when { count: "target", query: { _id: { $gt: 100 }, k: { $exists: true } } }
then { n: 3 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $merge: { into: "target", whenMatched: [{ $set: { by: "$$who" } }], whenNotMatched: "fail" } }], cursor: {}, let: { who: "me" } }
docs
when { find: "target", filter: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 1020, by: "me" }

# Into itself, and into what is not there yet.
when { aggregate: "things", pipeline: [{ $set: { n: { $add: ["$n", 1] } } }, { $merge: "things" }], cursor: {} }
docs
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, k: "a", n: 11 }
  { _id: 2, k: "b", n: 21 }
  { _id: 3, k: "c", n: 31 }
when { aggregate: "things", pipeline: [{ $group: { _id: null, n: { $sum: "$n" } } }, { $project: { _id: 0 } }, { $merge: { into: "fresh", whenMatched: "fail" } }], cursor: {} }
docs
when { find: "fresh", projection: { _id: 0 } }
docs
  { n: 63 }

# Errors
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: "fail" } }], cursor: {} }
fails DuplicateKey
when { aggregate: "things", pipeline: [{ $addFields: { _id: "none" } }, { $merge: { into: "target", whenMatched: "replace", whenNotMatched: "fail" } }], cursor: {} }
fails MergeStageNoMatchingDocument
when { aggregate: "things", pipeline: [{ $addFields: { _id: null } }, { $merge: { into: "target" } }], cursor: {} }
fails Location51132
when { aggregate: "things", pipeline: [{ $merge: { into: "target", on: "k" } }], cursor: {} }
fails Location51183
when { aggregate: "things", pipeline: [{ $merge: { into: "target", on: [] } }], cursor: {} }
fails Location51187
when { aggregate: "things", pipeline: [{ $merge: { into: "target", on: ["a", "a"] } }], cursor: {} }
fails Location31465
when { aggregate: "things", pipeline: [{ $merge: { into: "target", on: 1 } }], cursor: {} }
fails Location51186
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: "fail", whenNotMatched: "discard" } }], cursor: {} }
fails Location51181
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: "sometimes" } }], cursor: {} }
fails BadValue
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: "merge", let: { a: 1 } } }], cursor: {} }
fails Location51199
when { aggregate: "things", pipeline: [{ $merge: { into: "target", whenMatched: [{ $group: { _id: 1 } }] } }], cursor: {} }
fails InvalidOptions
when { aggregate: "things", pipeline: [{ $merge: {} }], cursor: {} }
fails IDLFailedToParse
when { aggregate: "things", pipeline: [{ $merge: { into: "x", nothing: 1 } }], cursor: {} }
fails IDLUnknownField
when { aggregate: "things", pipeline: [{ $merge: 1 }], cursor: {} }
fails TypeMismatch
when { aggregate: "things", pipeline: [{ $merge: "target" }, { $limit: 1 }], cursor: {} }
fails Location40601
when { aggregate: "things", pipeline: [{ $merge: { into: { db: "config", coll: "x" } } }], cursor: {} }
fails Location31320
