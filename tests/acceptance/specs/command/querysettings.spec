# What an administrator sets for queries of one shape: the values they look for do not count.
covers $querySettings, removeQuerySettings, setQuerySettings
given things
  { _id: 1, a: 1, b: 1 }
  { _id: 2, a: 1, b: 2 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }, { key: { b: 1 }, name: "b_1" }] }
then { ok: 1 }
when admin { setQuerySettings: { find: "things", filter: { a: 5, b: { $gt: 7 } }, projection: { _id: 1, key: { $meta: "indexKey" } }, $db: "spec_command_querysettings" }, settings: { indexHints: { ns: { db: "spec_command_querysettings", coll: "things" }, allowedIndexes: ["b_1"] } } }
then { settings: { indexHints: [{ ns: { db: "spec_command_querysettings", coll: "things" }, allowedIndexes: ["b_1"] }] }, representativeQuery: { find: "things", filter: { a: 5, b: { $gt: 7 } }, projection: { _id: 1, key: { $meta: "indexKey" } }, $db: "spec_command_querysettings" } }
# Hints of the query itself give way; which index found a document its key tells.
when { find: "things", filter: { a: 1, b: { $gt: 1 } }, hint: "a_1", projection: { _id: 1, key: { $meta: "indexKey" } } }
docs
  { _id: 2, key: { b: 2 } }
when { find: "things", filter: { a: 1, b: { $gte: 1 } }, hint: "a_1", projection: { _id: 1, key: { $meta: "indexKey" } } }
docs any order
  { _id: 1, key: { a: 1 } }
  { _id: 2, key: { a: 1 } }
when admin { setQuerySettings: { aggregate: "things", pipeline: [{ $match: { a: 1 } }, { $count: "n" }], $db: "spec_command_querysettings" }, settings: { reject: true } }
then { settings: { reject: true } }
when { aggregate: "things", pipeline: [{ $match: { a: 2 } }, { $count: "n" }], cursor: {} }
fails QueryRejectedBySettings
when { aggregate: "things", pipeline: [{ $match: { a: 2 } }, { $count: "m" }], cursor: {} }
docs
when admin { setQuerySettings: { distinct: "things", key: "a", query: { b: "x" }, $db: "spec_command_querysettings" }, settings: { reject: true } }
then { settings: { reject: true } }
when { distinct: "things", key: "a", query: { b: "y" } }
fails QueryRejectedBySettings
when { distinct: "things", key: "a", query: { b: 1 } }
then { values: [1] }
differs Shapes of queries (setQuerySettings)
when admin { aggregate: 1, pipeline: [{ $querySettings: { showDebugQueryShape: true } }, { $match: { "representativeQuery.$db": "spec_command_querysettings", "representativeQuery.distinct": { $exists: true } } }, { $project: { queryShapeHash: 0 } }], cursor: {} }
docs
  { settings: { reject: true }, representativeQuery: { distinct: "things", key: "a", query: { b: "x" }, $db: "spec_command_querysettings" }, debugQueryShape: { cmdNs: { db: "spec_command_querysettings", coll: "things" }, command: "distinct", key: "a", query: { b: "?string" } } }
when admin { removeQuerySettings: { distinct: "things", key: "a", query: { b: "any" }, $db: "spec_command_querysettings" } }
then { ok: 1 }
when { distinct: "things", key: "a", query: { b: "y" } }
then { values: [] }
when admin { removeQuerySettings: { aggregate: "things", pipeline: [{ $match: { a: 1 } }, { $count: "n" }], $db: "spec_command_querysettings" } }
then { ok: 1 }
when admin { removeQuerySettings: { find: "things", filter: { a: 5, b: { $gt: 7 } }, projection: { _id: 1, key: { $meta: "indexKey" } }, $db: "spec_command_querysettings" } }
then { ok: 1 }
when admin { aggregate: 1, pipeline: [{ $querySettings: {} }, { $match: { "representativeQuery.$db": "spec_command_querysettings" } }], cursor: {} }
docs

when admin { setQuerySettings: { find: "things", $db: "spec_command_querysettings" }, settings: { reject: false } }
fails Location7746604
differs Shapes of queries (setQuerySettings)
when admin { setQuerySettings: { find: "things", $db: "spec_command_querysettings" }, settings: { what: 1 } }
fails BadValue
differs Shapes of queries (setQuerySettings)
when admin { setQuerySettings: { count: "things", $db: "spec_command_querysettings" }, settings: { reject: true } }
fails BadValue
when admin { setQuerySettings: { find: "settings", $db: "config" }, settings: { reject: true } }
fails Location8584900
when admin { aggregate: 1, pipeline: [{ $querySettings: { what: 1 } }], cursor: {} }
fails IDLUnknownField
# A hash from the log is enough.
when admin { setQuerySettings: "00000000000000000000000000000000000000000000000000000000000000AB", settings: { reject: true } }
then { settings: { reject: true } }
when admin { removeQuerySettings: "00000000000000000000000000000000000000000000000000000000000000AB" }
then { ok: 1 }
