# Multi-document statements of one batch see each other's writes, and each has its own result.
covers update delete
given things
  { _id: 1, g: 1, n: 0 }
  { _id: 2, g: 1, n: 0 }
  { _id: 3, g: 2, n: 0 }
  { _id: 4, g: 3, n: "text" }
when { update: "things", updates: [{ q: { g: 1 }, u: { $set: { g: 2 }, $inc: { n: 1 } }, multi: true }, { q: { g: 1 }, u: { $inc: { n: 100 } }, multi: true }, { q: { g: 2 }, u: { $max: { n: 1 } }, multi: true }, { q: { g: 2 }, u: { $inc: { n: 10 } }, multi: true }] }
then { n: 8, nModified: 6 }
when { update: "things", ordered: false, updates: [{ q: { g: 2 }, u: { $inc: { n: 1 } }, multi: true }, { q: { g: 3 }, u: { $inc: { n: 1 } }, multi: true }, { q: { g: 2 }, u: { $inc: { n: 1 } }, multi: true }] }
then { n: 6, nModified: 6, writeErrors: [{ index: 1, code: 14, errmsg: "Cannot apply $inc to a value of non-numeric type. {_id: 4} has the field 'n' of non-numeric type string" }] }
when { delete: "things", deletes: [{ q: { _id: { $lt: 3 } }, limit: 0 }, { q: { _id: { $ne: 3 } }, limit: 0 }] }
then { n: 3 }
when { find: "things" }
docs
  { _id: 3, g: 2, n: 13 }
