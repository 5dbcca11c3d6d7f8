# A zero timestamp becomes the current time in a document that the client sends whole, but not in one that the server computes.
given things
  { _id: 0 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { t: Timestamp(0, 0) } }, upsert: true }, { q: { _id: 2 }, u: [{ $set: { t: Timestamp(0, 0) } }], upsert: true }, { q: { _id: 3, t: Timestamp(0, 0) }, u: { $setOnInsert: { a: 1 } }, upsert: true }, { q: { _id: 10 }, u: { t: Timestamp(0, 0) }, upsert: true }] }
then { n: 4 }
when { findAndModify: "things", query: { _id: 4 }, update: { $set: { t: Timestamp(0, 0) } }, upsert: true }
then { value: null }
when { update: "things", updates: [{ q: { a: 5 }, u: { $set: { t: Timestamp(0, 0) } }, upsert: true }] }
then { n: 1 }
when { update: "things", updates: [{ q: { a: 11 }, u: { a: 11, t: Timestamp(0, 0) }, upsert: true }] }
then { n: 1 }
when { aggregate: "things", pipeline: [{ $match: { _id: 0 } }, { $project: { _id: { $literal: 6 }, t: Timestamp(0, 0) } }, { $merge: "things" }], cursor: {} }
docs
when { aggregate: "things", pipeline: [{ $match: { _id: 0 } }, { $project: { _id: { $literal: 12 }, t: Timestamp(0, 0) } }, { $merge: { into: "things", whenMatched: [{ $set: { a: 1 } }] } }], cursor: {} }
docs
when { count: "things", query: { t: Timestamp(0, 0) } }
then { n: 6 }
when { count: "things", query: { t: { $gt: Timestamp(1, 0) } } }
then { n: 3 }
