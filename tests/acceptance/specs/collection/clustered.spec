# Clustered collections are in the order of their _ids.
when { drop: "ordered" }
then { ok: 1 }
when { create: "ordered", clusteredIndex: { key: { _id: 1 }, unique: true, name: "by id" } }
then { ok: 1 }
when { listIndexes: "ordered" }
docs
  { v: 2, key: { _id: 1 }, name: "by id", unique: true, clustered: true }
# Its name is that of the index everywhere.
when { find: "ordered", hint: "by id" }
docs
when { find: "ordered", hint: "_id_" }
fails BadValue
differs Clustered collections
when { dropIndexes: "ordered", index: "by id" }
fails InvalidOptions
when { dropIndexes: "ordered", index: "*" }
then { ok: 1 }
differs Clustered collections
when { collMod: "ordered", index: { name: "by id", hidden: true } }
fails BadValue
differs Clustered collections
when { aggregate: "ordered", pipeline: [{ $indexStats: {} }, { $project: { _id: 0, name: 1 } }], cursor: {} }
docs
  { name: "by id" }
when { insert: "ordered", documents: [{ _id: 5 }, { _id: 1 }, { _id: "x" }, { _id: 3 }] }
then { n: 4 }
when { find: "ordered" }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 5 }
  { _id: "x" }
when { find: "ordered", sort: { $natural: -1 }, limit: 2 }
docs
  { _id: "x" }
  { _id: 5 }
when { insert: "ordered", documents: [{ _id: 3 }] }
fails DuplicateKey
when { aggregate: "ordered", pipeline: [{ $match: { _id: { $type: "number" } } }, { $limit: 2 }], cursor: {} }
docs
  { _id: 1 }
  { _id: 3 }
when { create: "other", clusteredIndex: { key: { a: 1 }, unique: true } }
fails InvalidIndexSpecificationOption
when { create: "other", clusteredIndex: { key: { _id: 1 } } }
fails IDLFailedToParse
when { create: "other", clusteredIndex: true }
fails Location5979703
when { create: "other", clusteredIndex: { key: { _id: 1 }, unique: true }, timeseries: { timeField: "t" } }
fails InvalidOptions
when { create: "other", clusteredIndex: { key: { _id: 1 }, unique: true }, capped: true, size: 5000 }
fails Location6049200
when { drop: "ordered" }
then { ok: 1 }
