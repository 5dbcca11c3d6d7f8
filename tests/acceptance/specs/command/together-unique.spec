# Keys of unique indexes that one statement frees and the next one takes.
covers update
shapes node
given things
  { _id: 1, u: 1 }
  { _id: 2, u: 2 }
  { _id: 3, u: 3 }
when { createIndexes: "things", indexes: [{ key: { u: 1 }, name: "u", unique: true }] }
then { ok: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $unset: { u: 1 } } }, { q: { _id: 2 }, u: { $set: { u: 1 } } }, { q: { _id: 3 }, u: { $set: { u: 2 } } }] }
then { n: 3, nModified: 3 }
when { update: "things", updates: [{ q: { _id: 3 }, u: { $set: { a: 1 } } }, { q: { _id: 1 }, u: { $set: { u: 2 } } }, { q: { _id: 2 }, u: { $set: { a: 1 } } }] }
then { n: 1, nModified: 1, writeErrors: [{ index: 1, code: 11000, keyPattern: { u: 1 }, keyValue: { u: 2 }, errmsg: "E11000 duplicate key error collection: spec_command_together_unique.things index: u dup key: { u: 2 }" }] }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2, u: 1 }
  { _id: 3, u: 2, a: 1 }
# An upsert whose key is another's, one whose key an update before it has freed, and one whose key an upsert before it took.
when { update: "things", ordered: false, updates: [{ q: { _id: 4 }, u: { $set: { u: 4 } }, upsert: true }, { q: { _id: 5 }, u: { $set: { u: 1 } }, upsert: true }, { q: { _id: 2 }, u: { $set: { u: 20 } } }, { q: { _id: 6 }, u: { $set: { u: 1 } }, upsert: true }, { q: { _id: 7 }, u: { $set: { u: 4 } }, upsert: true }, { q: { _id: 8 }, u: { $set: { u: 8 } }, upsert: true }] }
then { n: 4, nModified: 1, upserted: [{ index: 0, _id: 4 }, { index: 3, _id: 6 }, { index: 5, _id: 8 }], writeErrors: [{ index: 1, code: 11000, keyPattern: { u: 1 }, keyValue: { u: 1 }, errmsg: "E11000 duplicate key error collection: spec_command_together_unique.things index: u dup key: { u: 1 }" }, { index: 4, code: 11000, keyPattern: { u: 1 }, keyValue: { u: 4 }, errmsg: "E11000 duplicate key error collection: spec_command_together_unique.things index: u dup key: { u: 4 }" }] }
