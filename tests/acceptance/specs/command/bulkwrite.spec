# Inserts, updates and deletes of several collections in one command.
covers bulkWrite
given things
  { _id: 1, n: 1 }
  { _id: 2, n: 2 }
given others
when admin { bulkWrite: 1, nsInfo: [{ ns: "spec_command_bulkwrite.things" }, { ns: "spec_command_bulkwrite.others" }], ops: [
    { insert: 0, document: { _id: 3, n: 3 } },
    { insert: 1, document: { _id: 1 } },
    { update: 0, filter: { _id: 1 }, updateMods: { $inc: { n: 10 } } },
    { update: 0, filter: {}, updateMods: [{ $set: { m: { $add: ["$n", "$$more"] } } }], multi: true, constants: { more: 1 } },
    { update: 1, filter: { _id: 7 }, updateMods: { $set: { x: 1 } }, upsert: true },
    { update: 0, filter: { _id: 2 }, updateMods: { _id: 2, whole: true } },
    { delete: 0, filter: { _id: 3 } },
    { delete: 1, filter: {}, multi: true } ] }
then
  { nErrors: 0, nInserted: 2, nMatched: 5, nModified: 5, nUpserted: 1, nDeleted: 3, cursor: { firstBatch: [
    { ok: 1, idx: 0, n: 1 },
    { ok: 1, idx: 1, n: 1 },
    { ok: 1, idx: 2, n: 1, nModified: 1 },
    { ok: 1, idx: 3, n: 3, nModified: 3 },
    { ok: 1, idx: 4, n: 1, nModified: 0, upserted: { _id: 7 } },
    { ok: 1, idx: 5, n: 1, nModified: 1 },
    { ok: 1, idx: 6, n: 1 },
    { ok: 1, idx: 7, n: 2 } ], id: 0, ns: "admin.$cmd.bulkWrite" } }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, n: 11, m: 12 }
  { _id: 2, whole: true }

# An error ends an ordered one; an unordered one goes on.
when admin { bulkWrite: 1, nsInfo: [{ ns: "spec_command_bulkwrite.things" }], ops: [
    { insert: 0, document: { _id: 4 } }, { insert: 0, document: { _id: 1 } }, { insert: 0, document: { _id: 5 } }], errorsOnly: true }
then { nErrors: 1, nInserted: 1, nMatched: 0, nModified: 0, nUpserted: 0, nDeleted: 0 }
when admin { bulkWrite: 1, nsInfo: [{ ns: "spec_command_bulkwrite.things" }], ordered: false, errorsOnly: true, ops: [
    { update: 0, filter: { _id: 4 }, updateMods: { $inc: { _id: 1 } } }, { update: 0, filter: { _id: 4 }, updateMods: { $set: { n: "x" } } },
    { delete: 0, filter: { _id: 1, a: { $nothing: 1 } } }, { delete: 0, filter: { _id: 1 } }] }
then { nErrors: 2, nInserted: 0, nMatched: 1, nModified: 1, nUpserted: 0, nDeleted: 1 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 2, whole: true }
  { _id: 4, n: "x" }
when admin { bulkWrite: 1, nsInfo: [{ ns: "spec_command_bulkwrite.things" }], ops: [{ insert: 0, document: { _id: 2 } }], bypassDocumentValidation: true, let: { a: 1 } }
then { nErrors: 1, nInserted: 0 }
when admin { bulkWrite: 1, nsInfo: [{ ns: "spec_command_bulkwrite.things" }], ops: [{ update: 0, filter: { $expr: { $eq: ["$_id", "$$a"] } }, updateMods: { $set: { n: 1 } } }], let: { a: 2 } }
then { nErrors: 0, nMatched: 1 }

when { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ insert: 0, document: {} }] }
fails Unauthorized
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [] }
fails InvalidLength
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ insert: 1, document: {} }] }
fails BadValue
differs Stricter checks
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }, { ns: "a.b" }], ops: [{ insert: 0, document: {} }] }
fails BadValue
when admin { bulkWrite: 1, nsInfo: [{ ns: "nodot" }], ops: [{ insert: 0, document: {} }] }
fails InvalidNamespace
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ replace: 0, document: {} }] }
fails IDLUnknownField
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ insert: 0 }] }
fails IDLFailedToParse
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ insert: 0, document: {}, nothing: 1 }] }
fails IDLUnknownField
when admin { bulkWrite: 1, nsInfo: [{ ns: "a.b" }], ops: [{ delete: 0, filter: 1 }] }
fails TypeMismatch
