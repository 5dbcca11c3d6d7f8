# Statements about documents by their _id go to the disks together. What comes out is as if each had waited for the one before.
covers update delete
given things
  { _id: 1, n: 1, u: 1 }
  { _id: 2, n: 1, u: 2 }
  { _id: 3, n: 1, u: 3 }
  { _id: 4, n: 1, u: 4, t: "x" }
  { _id: 5, n: 1, u: 5 }
# The same document twice, one that is not there, one that stays as it is, one that is made between.
when { update: "things", updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }, { q: { _id: 2 }, u: { $inc: { n: 1 } } }, { q: { _id: 1 }, u: { $mul: { n: 10 } } }, { q: { _id: 9 }, u: { $inc: { n: 1 } } }, { q: { _id: 3 }, u: { $set: { n: 1 } } }, { q: { _id: 6 }, u: { $inc: { n: 5 } }, upsert: true }, { q: { _id: 6 }, u: { $inc: { n: 1 } } }, { q: { n: 2 }, u: { $set: { found: true } } }] }
then { n: 7, nModified: 5, upserted: [{ index: 5, _id: 6 }] }
when { find: "things", sort: { _id: 1 }, projection: { u: 0 } }
docs
  { _id: 1, n: 20 }
  { _id: 2, n: 2, found: true }
  { _id: 3, n: 1 }
  { _id: 4, n: 1, t: "x" }
  { _id: 5, n: 1 }
  { _id: 6, n: 6 }
# An ordered batch ends at the first error, and what is behind it is not done.
when { update: "things", updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }, { q: { _id: 4 }, u: { $inc: { t: 1 } } }, { q: { _id: 5 }, u: { $inc: { n: 1 } } }] }
then { n: 1, nModified: 1, writeErrors: [{ index: 1, code: 14, errmsg: "Cannot apply $inc to a value of non-numeric type. {_id: 4} has the field 't' of non-numeric type string" }] }
when { update: "things", ordered: false, updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }, { q: { _id: 4 }, u: { $inc: { t: 1 } } }, { q: { _id: 5 }, u: { $inc: { n: 1 } } }, { q: { _id: 2 }, u: { $set: { _id: 7 } } }, { q: { _id: 3 }, u: { $inc: { n: 1 } } }] }
then { n: 3, nModified: 3, writeErrors: [{ index: 1, code: 14, errmsg: "Cannot apply $inc to a value of non-numeric type. {_id: 4} has the field 't' of non-numeric type string" }, { index: 3, code: 66, errmsg: "Performing an update on the path '_id' would modify the immutable field '_id'" }] }
when { find: "things", sort: { _id: 1 }, projection: { n: 1 } }
docs
  { _id: 1, n: 22 }
  { _id: 2, n: 2 }
  { _id: 3, n: 2 }
  { _id: 4, n: 1 }
  { _id: 5, n: 2 }
  { _id: 6, n: 6 }
# A replacement among operators, and deletes: one of them twice.
when { update: "things", updates: [{ q: { _id: 1 }, u: { r: 1 } }, { q: { _id: 2 }, u: { $unset: { found: 1 } } }, { q: { _id: 3 }, u: [{ $set: { n: { $add: ["$n", 5] } } }] }] }
then { n: 3, nModified: 3 }
when { delete: "things", deletes: [{ q: { _id: 4 }, limit: 1 }, { q: { _id: 5 }, limit: 1 }, { q: { _id: 5 }, limit: 1 }, { q: { _id: 6 }, limit: 1 }] }
then { n: 3 }
when { find: "things", sort: { _id: 1 }, projection: { u: 0 } }
docs
  { _id: 1, r: 1 }
  { _id: 2, n: 2 }
  { _id: 3, n: 7 }
