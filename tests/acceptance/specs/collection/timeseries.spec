# Time series: measurements with a time each, kept as documents.
covers $_internalPackBucket
when { drop: "weather" }
then { ok: 1 }
when { create: "weather", timeseries: { timeField: "ts", metaField: "sensor", granularity: "minutes" }, expireAfterSeconds: 1000000000 }
then { ok: 1 }
when { listCollections: 1, filter: { name: "system.buckets.weather" }, nameOnly: true }
docs
  { name: "system.buckets.weather", type: "collection" }
when { create: "weather", timeseries: { timeField: "ts", metaField: "sensor", granularity: "minutes" }, expireAfterSeconds: 1000000000 }
then { ok: 1 }
when { create: "weather", timeseries: { timeField: "ts" } }
fails NamespaceExists
when { listCollections: 1, filter: { name: "weather" }, nameOnly: true }
docs
  { name: "weather", type: "timeseries" }
when { listIndexes: "weather" }
docs
  { v: 2, key: { sensor: 1, ts: 1 }, name: "sensor_1_ts_1" }
when { insert: "weather", documents: [{ _id: 1, ts: { $date: "2026-01-01T00:00:00Z" }, sensor: { id: 5 }, t: 20 }, { _id: 2, ts: { $date: "2026-01-01T01:00:00Z" }, sensor: { id: 5 }, t: 22 }, { _id: 3, ts: { $date: "2026-01-02T00:00:00Z" }, sensor: { id: 6 }, t: 10 }] }
then { n: 3 }
differs Time series
when { find: "weather", filter: { "sensor.id": 5, ts: { $gte: { $date: "2026-01-01T00:30:00Z" } } } }
docs
  { _id: 2, ts: { $date: "2026-01-01T01:00:00Z" }, sensor: { id: 5 }, t: 22 }
when { aggregate: "weather", pipeline: [{ $group: { _id: { day: { $dateTrunc: { date: "$ts", unit: "day" } }, s: "$sensor.id" }, avg: { $avg: "$t" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: { day: { $date: "2026-01-01T00:00:00Z" }, s: 5 }, avg: 21.0 }
  { _id: { day: { $date: "2026-01-02T00:00:00Z" }, s: 6 }, avg: 10.0 }
when { delete: "weather", deletes: [{ q: { "sensor.id": 6 }, limit: 0 }] }
then { n: 1 }
when { count: "weather" }
then { n: 2 }
when { createIndexes: "weather", indexes: [{ key: { "sensor.id": 1 }, name: "u", unique: true }] }
fails InvalidOptions
when { createIndexes: "weather", indexes: [{ key: { "sensor.name": "text" }, name: "t" }] }
fails InvalidOptions
# A measurement has a time.
when { insert: "weather", documents: [{ _id: 4, sensor: { id: 5 } }] }
fails BadValue
when { insert: "weather", documents: [{ _id: 4, ts: "2026", sensor: { id: 5 } }] }
fails BadValue
when { insert: "weather", documents: [{ _id: 4, ts: 5 }], bypassDocumentValidation: true }
fails BadValue
differs Time series
when { update: "weather", updates: [{ q: { _id: 1 }, u: { $unset: { ts: 1 } } }] }
fails BadValue
# Options.
when { create: "other", timeseries: {} }
fails IDLFailedToParse
when { create: "other", timeseries: { timeField: 1 } }
fails TypeMismatch
when { create: "other", timeseries: { timeField: "a.b" } }
fails InvalidOptions
when { create: "other", timeseries: { timeField: "t", metaField: "t" } }
fails InvalidOptions
when { create: "other", timeseries: { timeField: "t", metaField: "_id" } }
fails InvalidOptions
when { create: "other", timeseries: { timeField: "t", granularity: "years" } }
fails BadValue
when { create: "other", timeseries: { timeField: "t", bucketMaxSpanSeconds: 60 } }
fails InvalidOptions
when { create: "other", timeseries: { timeField: "t", wrong: 1 } }
fails IDLUnknownField
when { create: "other", timeseries: { timeField: "t" }, capped: true, size: 5000 }
fails InvalidOptions
when { create: "other", expireAfterSeconds: 5 }
fails InvalidOptions
when { create: "other", timeseries: { timeField: "t" }, expireAfterSeconds: "x" }
fails TypeMismatch
when { create: "other", timeseries: { timeField: "t" }, expireAfterSeconds: -1 }
fails InvalidOptions
# As tools that dump and restore see it: a bucket a measurement, and buckets of any size taken apart.
differs system.buckets. collections
when { find: "system.buckets.weather", projection: { _id: 0 }, sort: { "control.min._id": 1 }, limit: 1 }
docs
  { control: { version: 1, min: { _id: 1, ts: { $date: "2026-01-01T00:00:00Z" }, t: 20 }, max: { _id: 1, ts: { $date: "2026-01-01T00:00:00Z" }, t: 20 } }, meta: { id: 5 }, data: { _id: { "0": 1 }, ts: { "0": { $date: "2026-01-01T00:00:00Z" } }, t: { "0": 20 } } }
differs system.buckets. collections
when { insert: "system.buckets.weather", documents: [{ _id: 8, control: { version: 1 }, meta: { id: 7 }, data: { ts: { "0": { $date: "2026-02-01T00:00:00Z" }, "1": { $date: "2026-02-02T00:00:00Z" } }, _id: { "0": 8, "1": 9 }, t: { "1": 3 } } }] }
then { n: 1 }
differs system.buckets. collections
when { find: "weather", filter: { "sensor.id": 7 }, sort: { ts: 1 } }
docs
  { _id: 8, ts: { $date: "2026-02-01T00:00:00Z" }, sensor: { id: 7 } }
  { _id: 9, ts: { $date: "2026-02-02T00:00:00Z" }, sensor: { id: 7 }, t: 3 }
differs system.buckets. collections
when { insert: "system.buckets.weather", documents: [{ _id: 8, control: { version: 2 }, data: {} }] }
fails BadValue
when { create: "again", timeseries: { timeField: "t", granularity: "minutes", bucketMaxSpanSeconds: 86400 } }
then { ok: 1 }
when { create: "other", timeseries: { timeField: "t", granularity: "minutes", bucketMaxSpanSeconds: 100 } }
fails InvalidOptions
when { drop: "again" }
then { ok: 1 }
when { drop: "weather" }
then { ok: 1 }
# Statistics are also available by the name of the buckets.
when { create: "measured", timeseries: { timeField: "t" } }
then { ok: 1 }
when { collStats: "system.buckets.measured" }
then { capped: false }
when { aggregate: "system.buckets.measured", pipeline: [{ $collStats: { storageStats: {} } }, { $project: { _id: 0, n: "$storageStats.size" } }], cursor: {} }
docs
  { n: 0 }
