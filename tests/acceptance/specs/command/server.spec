covers collStats currentOp dbStats dropDatabase killCursors listDatabases serverStatus validate
given things
  { _id: 1, x: 1 }
  { _id: 2, x: null }
  { _id: 3 }
  { _id: 4, x: [1, 2] }

when { collStats: "things" }
then { ns: "spec_command_server.things", count: 4, capped: false, scaleFactor: 1 }
when { collStats: "nothing" }
then { count: 0, size: 0 }
when { collStats: 1 }
fails TypeMismatch

when { dbStats: 1 }
then { db: "spec_command_server", collections: 1, objects: 4 }
when { create: "other" }
then { ok: 1 }
when { createIndexes: "other", indexes: [{ key: { x: 1 }, name: "x_1" }] }
then { ok: 1 }
when { create: "view", viewOn: "other" }
then { ok: 1 }
differs Views
when { dbStats: 1 }
then { collections: 2, views: 1, objects: 4 }
when { dbStats: 1, scale: 0 }
fails BadValue

when admin { listDatabases: 1, filter: { name: "spec_command_server" }, nameOnly: true }
then { databases: [{ name: "spec_command_server" }] }
# The server's own are shown from the beginning.
when admin { listDatabases: 1, filter: { name: { $in: ["admin", "config"] } }, nameOnly: true }
then { databases: [{ name: "admin" }, { name: "config" }] }
when admin { listDatabases: 1, filter: { name: null } }
then { databases: [] }
when { listDatabases: 1 }
fails Unauthorized

when { serverStatus: 1 }
then { ok: 1 }
when { serverStatus: 1, repl: 0 }
then { ok: 1 }

when admin { currentOp: 1 }
then { ok: 1 }
when { currentOp: 1 }
fails Unauthorized

when { killCursors: "things", cursors: [{ $numberLong: "123" }] }
then { cursorsKilled: [], cursorsNotFound: [{ $numberLong: "123" }] }
when { killCursors: "things", cursors: [] }
then { cursorsKilled: [] }
when { killCursors: "things" }
fails IDLFailedToParse
when { killCursors: "things", cursors: [null] }
then { cursorsKilled: [] }

# PyMongo's validate_collection sends a field that newer servers know nothing of.
when { validate: "things", scandata: false, full: false }
then { ok: 1, valid: true }
differs Options that cannot take effect
when { validate: "things", other: 1 }
fails IDLUnknownField

differs Administrative commands that MongoDB rejects
when { dropDatabase: 1 }
then { dropped: "spec_command_server" }
when { find: "things" }
docs
when { dropDatabase: 1, force: true }
fails IDLUnknownField

# A first stage says what the pipeline may be sent to.
when { aggregate: 1, pipeline: [{ $currentOp: {} }], cursor: {} }
fails InvalidNamespace
when admin { aggregate: "things", pipeline: [{ $currentOp: {} }], cursor: {} }
fails InvalidNamespace
when { aggregate: "things", pipeline: [{ $documents: [{ x: 1 }] }], cursor: {} }
fails InvalidNamespace
when { aggregate: "things", pipeline: [{ $listLocalSessions: {} }], cursor: {} }
fails InvalidNamespace
when { aggregate: 1, pipeline: [{ $indexStats: {} }], cursor: {} }
fails InvalidNamespace
when { aggregate: 1, pipeline: [{ $collStats: { count: {} } }], cursor: {} }
fails InvalidNamespace
