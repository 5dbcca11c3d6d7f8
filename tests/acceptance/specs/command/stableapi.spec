# Clients that ask to be held to version 1 of the Stable API are told when they leave it.
covers aggregate create createIndexes distinct find listCommands

given things
  { _id: 1, a: 1 }

when { find: "things", apiVersion: "1", apiStrict: true, apiDeprecationErrors: true }
docs
  { _id: 1, a: 1 }
when { aggregate: "things", pipeline: [{ $collStats: { count: {} } }, { $group: { _id: 1, n: { $sum: "$count" } } }], cursor: {}, apiVersion: "1", apiStrict: true }
docs
  { _id: 1, n: 1 }
when { count: "things", apiVersion: "1", apiStrict: true }
then { n: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }], apiVersion: "1", apiStrict: true }
then { ok: 1 }

when { distinct: "things", key: "a", apiVersion: "1", apiStrict: true }
fails APIStrictError
when { distinct: "things", key: "a", apiVersion: "1", apiStrict: false }
then { values: [1] }
when { dbStats: 1, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { find: "things", showRecordId: true, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { aggregate: "things", pipeline: [{ $indexStats: {} }], cursor: {}, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { aggregate: "things", pipeline: [{ $collStats: { storageStats: {} } }], cursor: {}, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { aggregate: "things", pipeline: [], explain: true, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { create: "bounded", capped: true, size: 4096, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { createIndexes: "things", indexes: [{ key: { b: 1 }, name: "b_1", background: true }], apiVersion: "1", apiStrict: true }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { b: "text" }, name: "b_text" }], apiVersion: "1", apiStrict: true }
fails APIStrictError

when { ping: 1, apiVersion: "2" }
fails APIVersionError
when { ping: 1, apiStrict: true }
fails Location4886600
when { ping: 1, apiDeprecationErrors: true }
fails Location4886600
when { ping: 1, apiVersion: "1", apiStrict: 1 }
fails TypeMismatch
