# Options of administrative commands.
given things
  { _id: 1 }
when { dbStats: 1, freeStorage: true }
then { ok: 1 }
when admin { getParameter: { showDetails: 1 }, logLevel: 1 }
then { ok: 1 }
when admin { getParameter: { showDetails: "yes" }, logLevel: 1 }
fails TypeMismatch
when { listCollections: 1, readConcern: { level: "snapshot" } }
fails InvalidOptions
when { listIndexes: "things", readConcern: { level: "snapshot" } }
fails InvalidOptions
when admin { listDatabases: 1, readConcern: { level: "snapshot" } }
fails InvalidOptions
when { explain: { aggregate: "things", pipeline: [], cursor: {}, writeConcern: { w: 1 } } }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $changeStream: {} }, { $nope: 1 }], cursor: {} }
fails Location40324
when { create: "view", viewOn: "things" }
then { ok: 1 }
when { aggregate: "view", pipeline: [{ $changeStream: {} }], cursor: {} }
fails CommandNotSupportedOnView
pipelines
  [{ $collStats: { storageStats: {} } }, { $group: { _id: { $type: "$storageStats.count" } } }] -> [{ _id: "int" }]
when { create: "checked", validator: { a: 1 }, collation: { locale: "de" } }
then { ok: 1 }
differs Administrative commands that MongoDB rejects
when { listCollections: 1, nameOnly: true, filter: { "options.collation.version": "57.1", "options.validationLevel": { $exists: false } } }
docs
  { name: "checked", type: "collection" }

when admin { getParameter: 1, quiet: 1, unknown: 1 }
then { quiet: false }
when admin { getParameter: 1, unknown: 1 }
fails InvalidOptions

# Drivers send the options of a bulk write with each of its commands.
given written
  { _id: 1 }
  { _id: 2 }
when { delete: "written", deletes: [{ q: { _id: 1 }, limit: 1 }], bypassDocumentValidation: true, bypassEmptyTsReplacement: true }
then { n: 1 }
when { find: "written", readOnce: false, allowSpeculativeMajorityRead: false }
docs
  { _id: 2 }
when { find: "written", collectionUUID: { $uuid: "00000000-0000-4000-8000-000000000001" } }
fails CollectionUUIDMismatch
when { aggregate: "written", pipeline: [], cursor: {}, collectionUUID: { $uuid: "00000000-0000-4000-8000-000000000001" } }
fails CollectionUUIDMismatch
when { createIndexes: "written", indexes: [{ key: { _id: 1, e: 1 }, name: "e", unique: true }] }
then { ok: 1 }
when { collMod: "written", index: { name: "e", forceNonUnique: true } }
then { ok: 1 }
# The index is no longer unique, so converting it needs prepareUnique.
when { collMod: "written", index: { name: "e", unique: true } }
fails InvalidOptions
