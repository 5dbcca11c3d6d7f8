# What a collection demands of its documents: query validators, levels, actions, collMod.
covers collMod create insert update findAndModify
when { create: "plain", validator: { a: { $gt: 0 } } }
then { ok: 1 }
when { listCollections: 1, filter: { name: "plain" } }
then { ok: 1 }

given things
  { _id: 1, a: 1 }
  { _id: 2, a: -1 }
when { collMod: "things", validator: { $or: [{ a: { $gt: 0 } }, { b: { $exists: true } }] } }
then { ok: 1 }

when { insert: "things", documents: [{ _id: 3, a: 5 }] }
then { n: 1 }
when { insert: "things", documents: [{ _id: 4, a: 0 }] }
fails DocumentValidationFailure
when { insert: "things", documents: [{ _id: 4, a: 0 }, { _id: 5, b: 1 }], ordered: false }
fails DocumentValidationFailure
when { insert: "things", documents: [{ _id: 4, a: 0 }, { _id: 6, b: 1 }] }
fails DocumentValidationFailure
when { find: "things", filter: { _id: { $in: [4, 5, 6] } } }
docs
  { _id: 5, b: 1 }
when { insert: "things", documents: [{ _id: 4, a: 0 }] }
then
  { n: 0, writeErrors: [{ index: 0, code: 121, errInfo: { failingDocumentId: 4, details: { operatorName: "$or",
    clausesNotSatisfied: [
      { index: 0, details: { operatorName: "$gt", specifiedAs: { a: { $gt: 0 } }, reason: "comparison failed", consideredValue: 0 } },
      { index: 1, details: { operatorName: "$exists", specifiedAs: { b: { $exists: true } }, reason: "path does not exist" } }
    ] } }, errmsg: "Document failed validation" }] }

# An update is asked about as it is afterwards; strict, whatever it was before.
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { a: 9 } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { a: -9 } } }] }
fails DocumentValidationFailure
when { update: "things", updates: [{ q: { _id: 2 }, u: { $set: { x: 1 } } }] }
fails DocumentValidationFailure
when { update: "things", updates: [{ q: { _id: 2 }, u: { $set: { a: -1 } } }] }
then { n: 1, nModified: 0 }
when { update: "things", updates: [{ q: { _id: 9 }, u: { $set: { a: 0 } }, upsert: true }] }
fails DocumentValidationFailure
when { findAndModify: "things", query: { _id: 1 }, update: { $set: { a: -9 } } }
fails DocumentValidationFailure
when { find: "things", filter: { _id: { $in: [1, 2] } }, sort: { _id: 1 } }
docs
  { _id: 1, a: 9 }
  { _id: 2, a: -1 }

# Bypassed by who asks for it.
when { insert: "things", documents: [{ _id: 7, a: 0 }], bypassDocumentValidation: true }
then { n: 1 }
when { update: "things", updates: [{ q: { _id: 2 }, u: { $set: { x: 1 } } }], bypassDocumentValidation: true }
then { n: 1, nModified: 1 }
when { findAndModify: "things", query: { _id: 2 }, update: { $set: { x: 2 } }, bypassDocumentValidation: true, new: true }
then { value: { _id: 2, a: -1, x: 2 } }

# Moderate: what was wrong before may stay wrong.
when { collMod: "things", validationLevel: "moderate" }
then { ok: 1 }
when { update: "things", updates: [{ q: { _id: 2 }, u: { $set: { x: 3 } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { a: -9 } } }] }
fails DocumentValidationFailure
when { insert: "things", documents: [{ _id: 10, a: 0 }] }
fails DocumentValidationFailure

when { collMod: "things", validationLevel: "off" }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 10, a: 0 }] }
then { n: 1 }
when { collMod: "things", validationLevel: "strict", validationAction: "warn" }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 11, a: 0 }] }
then { n: 1 }
when { collMod: "things", validationAction: "error" }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 12, a: 0 }] }
fails DocumentValidationFailure
when { collMod: "things", validator: {} }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 12, a: 0 }] }
then { n: 1 }

# Expressions in validators.
when { collMod: "things", validator: { $expr: { $lt: ["$a", "$b"] } } }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 20, a: 1, b: 2 }] }
then { n: 1 }
when { insert: "things", documents: [{ _id: 21, a: 2, b: 1 }] }
then
  { n: 0, writeErrors: [{ index: 0, code: 121, errInfo: { failingDocumentId: 21, details: { operatorName: "$expr",
    specifiedAs: { $expr: { $lt: ["$a", "$b"] } }, reason: "expression did not match", expressionResult: false } },
    errmsg: "Document failed validation" }] }

# Errors; the collection stays as it was.
when { collMod: "things", validator: { $nothing: 1 } }
fails BadValue
when { collMod: "things", validator: { a: { $nothing: 1 } } }
fails BadValue
when { collMod: "things", validator: 1 }
fails TypeMismatch
when { collMod: "things", validationLevel: "often" }
fails BadValue
when { create: "other", validator: { a: 1 }, validationAction: "ignore" }
fails BadValue
when { collMod: "missing", validator: { a: 1 } }
fails NamespaceNotFound
when admin { create: "other", validator: { a: 1 } }
fails InvalidOptions
when { collMod: "things", nothing: 1 }
fails IDLUnknownField
when { insert: "things", documents: [{ _id: 21, a: 2, b: 1 }] }
fails DocumentValidationFailure

# A collection with the same validator is there already; with another it is not the same.
when { create: "plain", validator: { a: { $gt: 0 } } }
then { ok: 1 }
when { create: "plain", validator: { a: { $gt: 1 } } }
fails NamespaceExists
when { create: "searched", validator: { $text: { $search: "x" } } }
fails BadValue
when { create: "searched", validator: { place: { $near: [0, 0] } } }
fails Location5626500
