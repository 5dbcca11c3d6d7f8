# BSON may repeat a field name. Here "v~2" is sent as a second "v".
covers find count delete update
given things
  { _id: 1, v: 1 }
  { _id: 5, v: 5 }
  { _id: 9, v: 9 }
when { count: "things", query: { $or: [{ v: 1 }, { v: 5 }], "$or~2": [{ v: 5 }, { v: 9 }] } }
then { n: 1 }
when { count: "things", query: { _id: 1, "_id~2": 5 } }
then { n: 0 }
when { find: "things", filter: { _id: 1, "_id~2": 5 } }
docs
when { aggregate: "things", pipeline: [{ $match: { v: { $ne: 1, "$ne~2": 9 } } }], cursor: {} }
docs
  { _id: 5, v: 5 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }, { $lookup: { from: "things", as: "l", pipeline: [{ $match: { v: { $lt: 7 }, "v~2": { $gt: 3 } } }] } }], cursor: {} }
docs
  { _id: 1, v: 1, l: [{ _id: 5, v: 5 }] }
when { create: "middle", viewOn: "things", pipeline: [{ $match: { v: { $lt: 7 }, "v~2": { $gt: 3 } } }] }
then { ok: 1 }
when { count: "middle" }
then { n: 1 }
when { delete: "things", deletes: [{ q: { v: { $lt: 7 }, "v~2": { $gt: 3 } }, limit: 0 }] }
then { n: 1 }
when { findAndModify: "things", query: { _id: 1 }, update: { $set: { a: 1 }, "$set~2": { b: 1 } }, new: true }
then { value: { _id: 1, v: 1, a: 1, b: 1 } }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $inc: { a: 1, "a~2": 2 } } }] }
fails ConflictingUpdateOperators
when { insert: "things", documents: [{ _id: 2, "_id~2": 3 }] }
fails BadValue
when { update: "things", updates: [{ q: { _id: 1 }, u: { _id: 1, "_id~2": 3 } }] }
fails BadValue
when { insert: "words", documents: [{ w: "a" }, { w: "b" }, { w: "B" }] }
then { n: 3 }
when { count: "words", query: { w: { "$regex~1": { $regularExpression: { pattern: "a", options: "i" } }, "$regex~2": "b" } } }
then { n: 2 }
when { count: "words", query: { w: { "$regex~1": { $regularExpression: { pattern: "a", options: "i" } }, "$regex~2": { $regularExpression: { pattern: "b", options: "m" } } } } }
fails Location51074
