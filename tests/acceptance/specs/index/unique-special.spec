# A unique text index rejects a second document with the same word and score, a geospatial one the same point.
shapes node
given things
  { _id: 1, t: "green tea", p: [1, 2] }
when { createIndexes: "things", indexes: [{ key: { t: "text" }, name: "t", unique: true }, { key: { p: "2dsphere" }, name: "p", unique: true }] }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 2, t: "black tea shop", p: [1, 2.0001] }, { _id: 3 }, { _id: 4 }, { _id: 5, t: "teapot" }] }
then { n: 4 }
when { insert: "things", documents: [{ _id: 6, t: "white tea" }] }
fails DuplicateKey
when { insert: "things", documents: [{ _id: 6, p: [1, 2] }] }
fails DuplicateKey
finds
  { $text: { $search: "tea" } } -> [1, 2]
