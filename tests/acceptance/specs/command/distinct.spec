# Different values: by an index that begins with the field one entry of each is looked at; a missing field has no value, null is one.
covers distinct
given things
  { _id: 1, a: 1, b: 1 }
  { _id: 2, a: 1.0, b: 2 }
  { _id: 3, a: "x" }
  { _id: 4 }
  { _id: 5, a: 1, b: 3 }
when { createIndexes: "things", indexes: [{ key: { a: -1, b: 1 }, name: "a" }] }
then { ok: 1 }
differs distinct on an indexed field
when { distinct: "things", key: "a" }
then { values: [1, "x"] }
when { distinct: "things", key: "a", query: { a: { $gte: 1 } } }
then { values: [1] }
when { distinct: "things", key: "b", query: { a: 1 } }
then { values: [1, 2, 3] }
when { insert: "things", documents: [{ _id: 6, a: null }] }
then { n: 1 }
when { distinct: "things", key: "a" }
then { values: [null, 1, "x"] }
when { insert: "things", documents: [{ _id: 7, a: [1, [2], "y"] }, { _id: 8, a: [] }] }
then { n: 2 }
differs distinct on an indexed field
when { distinct: "things", key: "a" }
then { values: [null, 1, "x", "y", [2]] }
when { distinct: "missing", key: "a" }
then { values: [] }
when { distinct: "things", key: "a", query: 1 }
fails TypeMismatch
