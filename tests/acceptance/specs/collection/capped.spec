# Capped collections: bounds, what goes first, and how others become one.
covers create, collMod, convertToCapped, cloneCollectionAsCapped
when { create: "log", capped: true, size: 5000, max: 3 }
then { ok: 1 }
when { create: "log", capped: true, size: 5000, max: 3 }
then { ok: 1 }
# PyMongo sends a double.
when { create: "log", capped: true, size: 5000.0, max: { $numberLong: "3" } }
then { ok: 1 }
when { create: "log", capped: true, size: 6000, max: 3 }
fails NamespaceExists
when { create: "none", capped: true }
fails InvalidOptions
when { create: "none", size: 4096 }
fails InvalidOptions
when { create: "none", capped: false, max: 5 }
fails InvalidOptions
when { create: "none", capped: true, size: 0 }
fails BadValue
when { create: "none", capped: true, size: 4096, max: 2147483648 }
fails BadValue
when { create: "none", capped: true, size: 4096, clusteredIndex: { key: { _id: 1 }, unique: true } }
fails Location6049200

when { insert: "log", documents: [{ _id: 3 }, { _id: 1 }, { _id: 2 }, { _id: 5 }] }
then { n: 4 }
when { find: "log" }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 5 }
when { find: "log", sort: { $natural: -1 } }
docs
  { _id: 5 }
  { _id: 2 }
  { _id: 1 }
when { find: "log", hint: { $natural: -1 }, limit: 1 }
docs
  { _id: 5 }
when { aggregate: "log", pipeline: [{ $match: { _id: { $gt: 1 } } }], cursor: {}, hint: { $natural: -1 } }
docs
  { _id: 5 }
  { _id: 2 }
when { count: "log" }
then { n: 3 }
# What was evicted may come again, what is there may not.
when { insert: "log", documents: [{ _id: 3 }] }
then { n: 1 }
when { insert: "log", documents: [{ _id: 5 }] }
fails DuplicateKey
when { update: "log", updates: [{ q: { _id: 7 }, u: { a: 1 }, upsert: true }] }
then { n: 1, nModified: 0 }
when { update: "log", updates: [{ q: { _id: 3 }, u: { $set: { a: "more" } } }] }
then { n: 1, nModified: 1 }
when { find: "log" }
docs
  { _id: 5 }
  { _id: 3, a: "more" }
  { _id: 7, a: 1 }
when { delete: "log", deletes: [{ q: { _id: 3 }, limit: 1 }] }
then { n: 1 }
differs Size of capped collections
when { collStats: "log" }
then { capped: true, count: 2, max: 3, maxSize: 5120 }
differs Size of capped collections
when { aggregate: "log", pipeline: [{ $collStats: { storageStats: {} } }, { $project: { c: "$storageStats.capped", m: "$storageStats.maxSize" } }], cursor: {} }
docs
  { c: true, m: 5120 }
when { listCollections: 1, filter: { name: "log" } }
then { ok: 1 }

# One document alone may be too large: a thousand numbers are more than 5,120 bytes.
given numbers
  { _id: 1 }
when { aggregate: "numbers", pipeline: [{ $set: { _id: 20, a: { $range: [0, 220] } } }, { $merge: "log" }], cursor: {} }
then { ok: 1 }
differs Size of capped collections
when { aggregate: "numbers", pipeline: [{ $set: { _id: 21, a: { $range: [0, 1000] } } }, { $merge: "log" }], cursor: {} }
fails BadValue
when { insert: "log", documents: [{ _id: 8 }] }
then { n: 1 }

# Bounds changed: the next insert takes away what is too much.
when { collMod: "log", cappedMax: 1 }
then { ok: 1 }
differs Size of capped collections
when { count: "log" }
then { n: 3 }
when { insert: "log", documents: [{ _id: 9 }] }
then { n: 1 }
when { find: "log" }
docs
  { _id: 9 }
when { collMod: "log", cappedMax: -1, cappedSize: 8192 }
then { ok: 1 }
when { insert: "log", documents: [{ _id: 10 }, { _id: 11 }, { _id: 12 }, { _id: 13 }] }
then { n: 4 }
differs Size of capped collections
when { collStats: "log" }
then { count: 5, max: 0, maxSize: 8192 }
when { collMod: "log", cappedSize: 0 }
fails BadValue
when { collMod: "log", cappedSize: 1125899906842625 }
fails BadValue
when { collMod: "log", cappedMax: 2147483648 }
fails BadValue

# Bytes count.
when { create: "bytes", capped: true, size: 1 }
then { ok: 1 }
when { aggregate: 1, pipeline: [{ $documents: { $map: { input: { $range: [0, 100] }, in: { _id: "$$this", a: { $concat: ["0123456789012345678901234567890123456789", "0123456789012345678901234567890123456789"] } } } } }, { $merge: "bytes" }], cursor: {} }
then { ok: 1 }
differs Size of capped collections
when { collStats: "bytes" }
then { count: 40, maxSize: 4096 }
differs Size of capped collections
when { find: "bytes", limit: 1, projection: { _id: 1 } }
docs
  { _id: 60 }

# Tailable cursors are of capped collections, and read in natural order.
given things
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
when { find: "things", tailable: true }
fails BadValue
when { find: "log", tailable: true, sort: { _id: 1 } }
fails BadValue
when { find: "log", tailable: true, sort: { $natural: -1 } }
fails BadValue
differs Options that cannot take effect
when { find: "log", tailable: true, hint: { _id: 1 } }
fails BadValue
when { find: "log", awaitData: true }
fails FailedToParse
when { find: "log", tailable: true, limit: 2, filter: { _id: { $gt: 9 } } }
docs
  { _id: 10 }
  { _id: 11 }
when { find: "missing", tailable: true, awaitData: true }
docs

when { collMod: "things", cappedSize: 10000 }
fails InvalidOptions
when { insert: "plain", documents: [{ _id: 1 }, { _id: 2 }, { _id: 3 }] }
then { n: 3 }
when { createIndexes: "plain", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1 }
when { cloneCollectionAsCapped: "plain", toCollection: "copy", size: 8000 }
then { ok: 1 }
when { find: "copy" }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
differs Size of capped collections
when { collStats: "copy" }
then { capped: true, nindexes: 1, maxSize: 8192 }
when { cloneCollectionAsCapped: "plain", toCollection: "log", size: 8000 }
fails NamespaceExists
when { cloneCollectionAsCapped: "plain", toCollection: "plain", size: 8000 }
fails NamespaceExists
when { cloneCollectionAsCapped: "missing", toCollection: "copy2", size: 8000 }
fails NamespaceNotFound
when { convertToCapped: "plain", size: 100000 }
then { ok: 1 }
differs convertToCapped
when { collStats: "plain" }
then { capped: true, count: 3, nindexes: 2, maxSize: 100096 }
when { convertToCapped: "missing", size: 100000 }
fails NamespaceNotFound
when { convertToCapped: "plain" }
fails InvalidOptions
when { convertToCapped: "plain", size: 0 }
fails InvalidOptions
when { convertToCapped: "plain", size: -1 }
fails InvalidOptions
when { create: "shown", viewOn: "plain" }
then { ok: 1 }
when { convertToCapped: "shown", size: 100000 }
fails CommandNotSupportedOnView
when { find: "plain", sort: { $natural: -1 } }
docs
  { _id: 3 }
  { _id: 2 }
  { _id: 1 }
when { aggregate: "plain", pipeline: [{ $out: "log" }], cursor: {} }
fails Location17152

# A conversion ignores the options of create that programs send with it.
when { insert: "notifications", documents: [{ _id: 1 }, { _id: 2 }] }
then { n: 2 }
when { convertToCapped: "notifications", size: 65536, max: 1, capped: true, autoIndexId: true }
then { ok: 1 }
when { collStats: "notifications" }
then { capped: true, count: 2 }
