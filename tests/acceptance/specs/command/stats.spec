covers collStats dbStats
# Documents of 62 bytes.
given things
  { _id: 1, s: "0123456789012345678901234567890123456789" }
  { _id: 2, s: "0123456789012345678901234567890123456789" }

# The scale divides sizes, with its whole part, and leaves averages as they are.
when { collStats: "things", scale: 10.9 }
then { size: 12, avgObjSize: 62, scaleFactor: 10 }
when { collStats: "things", scale: 0.9 }
fails BadValue
when { collStats: "things", scale: "1" }
fails TypeMismatch
when { dbStats: 1, scale: 100.9 }
then { dataSize: 1.24, avgObjSize: 62, scaleFactor: 100 }

when { dbStats: 1, freeStorage: 1 }
then { freeStorageSize: 0, indexFreeStorageSize: 0, totalFreeStorageSize: 0 }
when { dbStats: 1, freeStorage: "yes" }
fails TypeMismatch

when { aggregate: "things", pipeline: [{ $collStats: { all: {} } }], cursor: {} }
fails IDLUnknownField
when { aggregate: "things", pipeline: [{ $collStats: { count: 1 } }], cursor: {} }
fails TypeMismatch
when { aggregate: "things", pipeline: [{ $collStats: { storageStats: { scale: 0 } } }], cursor: {} }
fails BadValue

# Plans that read all documents are counted, those with an index are not.
when { find: "things", filter: { s: "0" } }
docs
when { find: "things", filter: { _id: 3 } }
docs
when { aggregate: "things", pipeline: [{ $collStats: { queryExecStats: {} } }, { $group: { _id: null, scans: { $max: "$queryExecStats.collectionScans" } } }], cursor: {} }
docs
  { _id: null, scans: { total: 1, nonTailable: 1 } }
