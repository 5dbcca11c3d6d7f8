covers insert update delete findAndModify
given things
  { _id: 1, x: 1 }

when { insert: "things", documents: [{ _id: 2, x: 1 }, { _id: 3 }] }
then { n: 2 }
when { insert: "things", documents: [{ _id: 4 }, { _id: 2 }, { _id: 5 }], ordered: false }
fails DuplicateKey
when { count: "things" }
then { n: 5 }
when { insert: "things", documents: [] }
fails InvalidLength

when { update: "things", updates: [{ q: { _id: 1 }, u: { y: 5 } }, { q: { x: 1 }, u: { $set: { z: 1 } }, multi: true }] }
then { n: 2, nModified: 2 }
when { find: "things", filter: { _id: { $lte: 2 } }, sort: { _id: 1 } }
docs
  { _id: 1, y: 5 }
  { _id: 2, x: 1, z: 1 }
when { update: "things", updates: [{ q: { _id: 2 }, u: [{ $set: { sum: { $add: ["$x", "$z"] } } }] }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { _id: 7 } }] }
fails ImmutableField
when { update: "things", updates: [{ q: {}, u: { y: 5 }, multi: true }] }
fails FailedToParse

when { findAndModify: "things", query: { _id: 2 }, update: { $inc: { sum: 1 } }, new: true, fields: { sum: 1 } }
then { lastErrorObject: { n: 1, updatedExisting: true }, value: { _id: 2, sum: 3 } }
when { findAndModify: "things", query: { _id: 99 }, update: { $set: { x: 1 } } }
then { lastErrorObject: { n: 0, updatedExisting: false }, value: null }
when { findAndModify: "things", query: { _id: 99 }, update: { $set: { x: 1 } }, upsert: true, new: true }
then { lastErrorObject: { n: 1, updatedExisting: false, upserted: 99 }, value: { _id: 99, x: 1 } }
when { findAndModify: "things", query: { _id: 99 }, remove: true }
then { lastErrorObject: { n: 1 }, value: { _id: 99, x: 1 } }
when { findAndModify: "things", query: { _id: 1 } }
fails FailedToParse

when { delete: "things", deletes: [{ q: { _id: 2 }, limit: 1 }, { q: { _id: { $gte: 4 } }, limit: 0 }] }
then { n: 3 }
when { delete: "things", deletes: [{ q: { _id: 77 }, limit: 1 }] }
then { n: 0 }
when { delete: "things", deletes: [{ q: {}, limit: 2 }] }
fails FailedToParse
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, y: 5 }
  { _id: 3 }

# Empty timestamps are filled at the top of new documents and replacements, not in _id, nor where a client asks.
given stamps
when { insert: "stamps", documents: [{ _id: { $timestamp: { t: 0, i: 0 } }, t: { $timestamp: { t: 0, i: 0 } }, in: { t: { $timestamp: { t: 0, i: 0 } } } }] }
then { n: 1 }
when { count: "stamps", query: { _id: { $timestamp: { t: 0, i: 0 } }, t: { $gt: { $timestamp: { t: 1, i: 0 } } }, "in.t": { $timestamp: { t: 0, i: 0 } } } }
then { n: 1 }
when { insert: "stamps", documents: [{ _id: 1, t: { $timestamp: { t: 0, i: 0 } } }], bypassEmptyTsReplacement: true }
then { n: 1 }
when { find: "stamps", filter: { _id: 1 } }
docs
  { _id: 1, t: { $timestamp: { t: 0, i: 0 } } }
when { update: "stamps", updates: [{ q: { _id: 1 }, u: { t: { $timestamp: { t: 0, i: 0 } } } }] }
then { n: 1, nModified: 1 }
when { count: "stamps", query: { _id: 1, t: { $gt: { $timestamp: { t: 1, i: 0 } } } } }
then { n: 1 }
when { findAndModify: "stamps", query: { _id: 1 }, update: { t: { $timestamp: { t: 0, i: 0 } } }, new: true, bypassEmptyTsReplacement: true }
then { value: { _id: 1, t: { $timestamp: { t: 0, i: 0 } } } }

when { findAndModify: "hinted", query: { _id: 1 }, update: { $set: { x: 1 } }, upsert: true, hint: "missing" }
fails BadValue
when { update: "hinted", updates: [{ q: { _id: 1 }, u: { $set: { x: 1 } }, upsert: true, hint: { x: 1 } }] }
fails BadValue
when { update: "hinted", updates: [{ q: { _id: 1 }, u: { $set: { x: 1 } }, upsert: true, hint: "_id_" }] }
then { n: 1, nModified: 0, upserted: [{ index: 0, _id: 1 }] }
