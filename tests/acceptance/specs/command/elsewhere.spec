# What MongoDB's manual names and is not here is refused with its reason.
given things
  { _id: 1 }
differs Search
when { aggregate: "things", pipeline: [{ $searchMeta: { text: { query: "a", path: "b" } } }], cursor: {} }
fails IndexNotFound
differs Features of later versions
when { aggregate: "things", pipeline: [{ $rankFusion: { input: { pipelines: { a: [{ $sort: { _id: 1 } }] } } } }], cursor: {} }
docs
  { _id: 1 }
differs Queryable Encryption
when { compactStructuredEncryptionData: "things" }
fails CommandNotFound
# Documents that only Queryable Encryption finds again are not stored.
differs Queryable Encryption
when { create: "secrets", encryptedFields: { fields: [{ path: "ssn", bsonType: "string" }] } }
fails NotImplemented
differs Queryable Encryption
when { insert: "things", documents: [{ _id: 2 }], encryptionInformation: { type: 1 } }
fails NotImplemented
differs Queryable Encryption
when { update: "things", updates: [{ q: {}, u: { $set: { a: 1 } } }], encryptionInformation: { type: 1 } }
fails NotImplemented
differs Queryable Encryption
when { delete: "things", deletes: [{ q: {}, limit: 0 }], encryptionInformation: { type: 1 } }
fails NotImplemented
differs Queryable Encryption
when { findAndModify: "things", query: {}, remove: true, encryptionInformation: { type: 1 } }
fails NotImplemented
when { count: "things" }
then { n: 1 }
