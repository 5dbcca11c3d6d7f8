# The document an upsert makes, wherever its key says that it belongs.
covers update findAndModify
given things
differs Field order of upserts
when { update: "things", updates: [{ q: { "_id.a": 1, "_id.b": 2 }, u: { $set: { x: 1 } }, upsert: true }] }
then { n: 1, upserted: [{ index: 0, _id: { a: 1, b: 2 } }] }
when { update: "things", updates: [{ q: { a: 5 }, u: { $setOnInsert: { _id: 2 }, $inc: { n: 1 } }, upsert: true }] }
then { n: 1, upserted: [{ index: 0, _id: 2 }] }
when { update: "things", updates: [{ q: { a: 6 }, u: [{ $set: { _id: { $add: [1, 2] }, b: { $add: ["$a", "$$c"] } } }], c: { c: 1 }, upsert: true }] }
then { n: 1, upserted: [{ index: 0, _id: 3 }] }
when { update: "things", updates: [{ q: { a: 7 }, u: { _id: 4, z: 1 }, upsert: true }] }
then { n: 1 }
when { findAndModify: "things", query: { a: 8 }, update: { $setOnInsert: { _id: 5 }, $push: { l: 1 } }, upsert: true, new: true }
then { value: { _id: 5, a: 8, l: [1] }, lastErrorObject: { n: 1, updatedExisting: false, upserted: 5 } }
differs Field order of upserts
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 2, a: 5, n: 1 }
  { _id: 3, a: 6, b: 7 }
  { _id: 4, z: 1 }
  { _id: 5, a: 8, l: [1] }
  { _id: { a: 1, b: 2 }, x: 1 }
when { update: "things", updates: [{ q: { a: 1, "a.b": 2 }, u: { $set: { x: 1 } }, upsert: true }] }
fails NotSingleValueField
# Without a name for the _id one is made.
when { update: "things", updates: [{ q: { a: 10 }, u: { $set: { f: 1 } }, upsert: true }, { q: { a: 11 }, u: { $set: { f: 1 } }, upsert: true }, { q: { a: 12 }, u: { f: 1 }, upsert: true }, { q: { a: 13 }, u: [{ $set: { f: 1 } }], upsert: true }] }
then { n: 4, nModified: 0 }
when { findAndModify: "things", query: { a: 14 }, update: { $set: { f: 1 } }, upsert: true }
then { value: null }
when { count: "things", query: { f: 1, _id: { $type: "objectId" } } }
then { n: 5 }
when { findAndModify: "things", query: { $or: [{ b: { $in: [] } }, { _id: 20 }] }, update: { $set: { g: 1 } }, upsert: true, new: true }
then { value: { _id: 20, g: 1 } }
differs Upserts with impossible conditions
when { findAndModify: "things", query: { _id: 21, b: { $in: [] } }, update: { $set: { g: 1 } }, upsert: true, new: true }
then { value: { _id: 21, g: 1 } }
