# Chunks of a time series are managed by the names of its buckets. Metadata is sorted before it is routed.
shapes cluster
admin
  { enableSharding: "DB", primaryShard: "shard0" } -> { ok: 1 }
  { shardCollection: "DB.ts", key: { m: 1, t: 1 }, timeseries: { timeField: "t", metaField: "m" } } -> { ok: 1 }
  { split: "DB.system.buckets.ts", middle: { meta: { b: 0 }, "control.min.t": { $minKey: 1 } } } -> { ok: 1 }
  { moveChunk: "DB.system.buckets.ts", find: { meta: { b: 1 }, "control.min.t": { $date: 0 } }, to: "shard1" } -> { ok: 1 }
when { insert: "ts", documents: [{ t: { $date: 0 }, m: { b: 1, a: 2 } }, { t: { $date: 0 }, m: { a: 2, b: 1 } }] }
then { n: 2 }
when { count: "ts", query: { m: { a: 2, b: 1 } } }
then { n: 2 }
when { insert: "system.buckets.ts", documents: [{ _id: { $oid: "000000000000000000000001" }, control: { version: 2, count: 1, min: { t: { $date: 0 } }, max: { t: { $date: 0 } } }, meta: { c: 1 }, data: { t: { $binary: { base64: "CQAAAAAAAAAAAAA=", subType: "07" } } } }] }
then { n: 1 }
when { count: "ts", query: { m: { c: 1 } } }
then { n: 1 }
