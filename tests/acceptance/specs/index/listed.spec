# Indexes are shown as they were made, with what was decided for them.
shapes node
given things
  { _id: 1 }
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "all" }, { key: { "a.$**": -1 }, name: "below" }, { key: { z: 1, "$**": 1 }, name: "with", wildcardProjection: { z: 0, _id: 0 } }] }
then { ok: 1 }
when { listIndexes: "things" }
docs any order
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { "$**": 1 }, name: "all" }
  { v: 2, key: { "a.$**": -1 }, name: "below" }
  { v: 2, key: { z: 1, "$**": 1 }, name: "with", wildcardProjection: { z: 0, _id: 0 } }
given words
  { _id: 1 }
when { createIndexes: "words", indexes: [{ key: { t: 1, title: "text", body: "text", n: -1 }, name: "words", weights: { title: 3 }, default_language: "german" }] }
then { ok: 1 }
when { createIndexes: "words", indexes: [{ key: { loc: "2dsphere", k: 1 }, name: "sphere" }, { key: { p: "2d" }, name: "plane", bits: 20 }, { key: { q: "2d" }, name: "plain" }] }
then { ok: 1 }
when { listIndexes: "words" }
docs any order
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { t: 1, _fts: "text", _ftsx: 1, n: -1 }, name: "words", weights: { body: 1, title: 3 }, default_language: "german", language_override: "language", textIndexVersion: 3 }
  { v: 2, key: { loc: "2dsphere", k: 1 }, name: "sphere", "2dsphereIndexVersion": 3 }
  { v: 2, key: { p: "2d" }, name: "plane", bits: 20 }
  { v: 2, key: { q: "2d" }, name: "plain" }
# What is shown can be made again.
when { createIndexes: "words", indexes: [{ v: 2, key: { t: 1, _fts: "text", _ftsx: 1, n: -1 }, name: "words", weights: { body: 1, title: 3 }, default_language: "german", language_override: "language", textIndexVersion: 3 }] }
then { numIndexesBefore: 5, numIndexesAfter: 5 }
# Options without effect are listed too.
given inert
  { _id: 1, at: { $date: "2000-01-01T00:00:00Z" } }
when { createIndexes: "inert", indexes: [{ key: { a: 1 }, name: "a", default_language: "english", language_override: "x", bits: 5, bucketSize: 1 }, { key: { b: 1 }, name: "b", storageEngine: { wiredTiger: { configString: "block_compressor=zlib" } } }, { key: { c: "2dsphere" }, name: "c", expireAfterSeconds: 5 }] }
then { ok: 1 }
when { listIndexes: "inert" }
docs any order
  { v: 2, key: { _id: 1 }, name: "_id_" }
  { v: 2, key: { a: 1 }, name: "a", default_language: "english", language_override: "x", bucketSize: 1.0 }
  { v: 2, key: { b: 1 }, name: "b", storageEngine: { wiredTiger: { configString: "block_compressor=zlib" } } }
  { v: 2, key: { c: "2dsphere" }, name: "c", expireAfterSeconds: 5, "2dsphereIndexVersion": 3 }
when { createIndexes: "inert", indexes: [{ key: { d: "2dsphere" }, name: "d", finestIndexedLevel: 20, coarsestIndexedLevel: 2 }] }
then { ok: 1 }
pipelines
  [{ $indexStats: {} }, { $match: { name: "d" } }, { $group: { _id: ["$spec.coarsestIndexedLevel", "$spec.finestIndexedLevel"] } }] -> [{ _id: [2, 20] }]
