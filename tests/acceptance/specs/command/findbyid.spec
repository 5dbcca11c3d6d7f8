# A find by nothing but an _id has a way of its own through the node: it must answer what the planned one would.
covers find update delete findAndModify
given things
  { _id: 1, x: "int" }
  { _id: "a", x: "text" }
  { _id: { k: 1 }, x: "document" }
  { _id: null, x: "null" }
  { _id: { "$date": "2026-01-01T00:00:00Z" }, x: "date" }
  { _id: { "$oid": "0123456789abcdef01234567" }, x: "oid" }
  { _id: { "$binary": { base64: "AQID", subType: "00" } }, x: "binary" }
  { _id: 2.5, x: "double" }

when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, x: "int" }
when { find: "things", filter: { _id: { "$numberLong": "1" } } }
docs
  { _id: 1, x: "int" }
when { find: "things", filter: { _id: 1.0 } }
docs
  { _id: 1, x: "int" }
when { find: "things", filter: { _id: 2.5 } }
docs
  { _id: 2.5, x: "double" }
when { find: "things", filter: { _id: "a" } }
docs
  { _id: "a", x: "text" }
when { find: "things", filter: { _id: "A" } }
docs
when { find: "things", filter: { _id: "A" }, collation: { locale: "en", strength: 2 } }
docs
  { _id: "a", x: "text" }
when { find: "things", filter: { _id: { k: 1 } } }
docs
  { _id: { k: 1 }, x: "document" }
when { find: "things", filter: { _id: null } }
docs
  { _id: null, x: "null" }
when { find: "things", filter: { _id: { "$date": "2026-01-01T00:00:00Z" } } }
docs
  { _id: { "$date": "2026-01-01T00:00:00Z" }, x: "date" }
when { find: "things", filter: { _id: { "$oid": "0123456789abcdef01234567" } } }
docs
  { _id: { "$oid": "0123456789abcdef01234567" }, x: "oid" }
when { find: "things", filter: { _id: { "$binary": { base64: "AQID", subType: "00" } } } }
docs
  { _id: { "$binary": { base64: "AQID", subType: "00" } }, x: "binary" }
when { find: "things", filter: { _id: { "$binary": { base64: "AQID", subType: "04" } } } }
docs
when { find: "things", filter: { _id: 99 } }
docs

when { find: "things", filter: { _id: 1, x: "text" } }
docs
when { find: "things", filter: { x: "int", _id: 1 } }
docs
  { _id: 1, x: "int" }
when { find: "things", filter: { _id: 1 }, projection: { x: 1, _id: 0 } }
docs
  { x: "int" }
when { find: "things", filter: { _id: 1 }, skip: 1 }
docs
when { find: "things", filter: { _id: 1 }, limit: 5, batchSize: 1 }
then { cursor: { firstBatch: [{ _id: 1, x: "int" }], id: 0, ns: "spec_command_findbyid.things" } }
when { find: "things", filter: { _id: 1 }, batchSize: 0 }
docs
  { _id: 1, x: "int" }
when { find: "things", filter: { _id: 1 }, hint: "missing" }
fails BadValue
when { find: "things", filter: { _id: { $nothing: 1 } } }
fails BadValue
when { find: "missing", filter: { _id: 1 } }
docs

when { update: "things", updates: [{ q: { _id: "A" }, u: { $set: { x: "no" } } }] }
then { n: 0, nModified: 0 }
when { update: "things", updates: [{ q: { _id: "A" }, u: { $set: { x: "yes" } }, collation: { locale: "en", strength: 2 } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1.0 }, u: { $set: { x: "one" } } }, { q: { _id: 1 }, u: { $set: { y: "two" } } }] }
then { n: 2, nModified: 2 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, x: "one", y: "two" }
when { findAndModify: "things", query: { _id: 1 }, remove: true, fields: { y: 1 } }
then { value: { _id: 1, y: "two" } }
when { delete: "things", deletes: [{ q: { _id: 1 }, limit: 1 }, { q: { _id: "a" }, limit: 1 }] }
then { n: 1 }
when { find: "things", filter: { _id: "a" } }
docs

# Strings by the collection's own rules; what is no string does not depend on them.
when { create: "folded", collation: { locale: "en", strength: 2 } }
then { ok: 1 }
when { insert: "folded", documents: [{ _id: "A" }, { _id: 7 }] }
then { n: 2 }
when { find: "folded", filter: { _id: "a" } }
docs
  { _id: "A" }
when { find: "folded", filter: { _id: 7 } }
docs
  { _id: 7 }
when { find: "folded", filter: { _id: "a" }, collation: { locale: "simple" } }
docs
when { update: "folded", updates: [{ q: { _id: "a" }, u: { $set: { x: 1 } } }] }
then { n: 1, nModified: 1 }
when { update: "folded", updates: [{ q: { _id: "a" }, u: { $set: { x: 2 } }, collation: { locale: "simple" } }] }
then { n: 0 }
