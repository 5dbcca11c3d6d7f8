# Upserts by _id go to the disks together with the updates around them. What comes out is as if each had waited for the one before.
covers update
given things
  { _id: 1, n: 1 }
when { update: "things", updates: [{ q: { _id: 2 }, u: { $inc: { n: 1 } }, upsert: true }, { q: { _id: 1 }, u: { $inc: { n: 1 } }, upsert: true }, { q: { _id: 3 }, u: { $setOnInsert: { n: 7 } }, upsert: true }, { q: { _id: 2 }, u: { $inc: { n: 1 } }, upsert: true }, { q: { _id: 4 }, u: { r: 1 }, upsert: true }, { q: { _id: 4 }, u: { $set: { s: 1 } } }, { q: { _id: 5 }, u: { $inc: { n: 1 } } }, { q: { _id: 5 }, u: { $inc: { n: 1 } }, upsert: true }, { q: { _id: 6 }, u: [{ $set: { p: 1 } }], upsert: true }] }
then { n: 8, nModified: 3, upserted: [{ index: 0, _id: 2 }, { index: 2, _id: 3 }, { index: 4, _id: 4 }, { index: 7, _id: 5 }, { index: 8, _id: 6 }] }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, n: 2 }
  { _id: 2, n: 2 }
  { _id: 3, n: 7 }
  { _id: 4, r: 1, s: 1 }
  { _id: 5, n: 1 }
  { _id: 6, p: 1 }
# An upsert that cannot be is told, and what is behind it is done or not as in any batch.
when { update: "things", updates: [{ q: { _id: 7 }, u: { $set: { n: 1 } }, upsert: true }, { q: { _id: 8 }, u: { _id: 9 }, upsert: true }, { q: { _id: 10 }, u: { $set: { n: 1 } }, upsert: true }] }
then { n: 1, nModified: 0, upserted: [{ index: 0, _id: 7 }], writeErrors: [{ index: 1, code: 66, errmsg: "After applying the update, the (immutable) field '_id' was found to have been altered to _id: 9" }] }
when { update: "things", ordered: false, updates: [{ q: { _id: 11 }, u: { $set: { n: 1 } }, upsert: true }, { q: { _id: 8 }, u: { _id: 9 }, upsert: true }, { q: { _id: 12 }, u: { $set: { n: 1 } }, upsert: true }] }
then { n: 2, nModified: 0, upserted: [{ index: 0, _id: 11 }, { index: 2, _id: 12 }], writeErrors: [{ index: 1, code: 66, errmsg: "After applying the update, the (immutable) field '_id' was found to have been altered to _id: 9" }] }
when { count: "things" }
then { n: 9 }
