covers create drop createIndexes listIndexes dropIndexes listCollections renameCollection aggregate explain
given things
  { _id: 1, x: 1 }
  { _id: 2, x: [1, 2] }

when { create: "others" }
then { ok: 1 }
when { insert: "others", documents: [{ _id: 1 }] }
then { n: 1 }
when { create: "others", capped: true, size: 4096 }
fails NamespaceExists
# What is there with the same options is left as it is, on several shards too.
when { create: "things" }
then { ok: 1 }
when { create: "things", collation: { locale: "en" } }
fails NamespaceExists
when { create: "things", viewOn: "others", pipeline: [] }
fails NamespaceExists
when { create: ".bad", capped: true }
fails InvalidNamespace
when { create: "capped", capped: true }
fails InvalidOptions

when { createIndexes: "things", indexes: [{ key: { x: 1 }, name: "x_1" }] }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { y: 1 }, name: "x_1" }] }
fails IndexKeySpecsConflict
# Dumps of old servers hold options that no index has.
when { createIndexes: "things", indexes: [{ key: { old: 1 }, name: "old_1", safe: null }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ v: 1, key: { old: 1 }, name: "old_1", safe: null, background: true }], ignoreUnknownIndexOptions: true }
then { ok: 1 }
when { dropIndexes: "things", index: "old_1" }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { x: 0 }, name: "zero" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [] }
fails BadValue
when { find: "things", filter: { x: 2 }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { dropIndexes: "things", index: "x_1" }
then { ok: 1 }
when { dropIndexes: "things", index: "x_1" }
fails IndexNotFound
when { dropIndexes: "things", index: "_id_" }
fails InvalidOptions
when { listIndexes: "others" }
docs
  { v: 2, key: { _id: 1 }, name: "_id_" }
when { listIndexes: "nothing" }
fails NamespaceNotFound

when { listCollections: 1, nameOnly: true, filter: { name: "others" } }
docs
  { name: "others", type: "collection" }
when { explain: { find: "things", filter: { _id: 1 } }, verbosity: "queryPlanner" }
then { ok: 1 }
when { explain: { find: "things" }, verbosity: "loud" }
fails BadValue
when { explain: { sing: "things" } }
fails CommandNotFound
when { aggregate: "things", pipeline: [] }
fails FailedToParse

when { renameCollection: "spec_command_catalog.others", to: "spec_command_catalog.more" }
fails Unauthorized
when { drop: "others" }
then { ok: 1 }
when { drop: "others" }
then { ok: 1 }
# Names that begin with "system." are the server's own.
when { create: "system.things" }
fails InvalidNamespace
