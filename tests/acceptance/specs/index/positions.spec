# A number in an indexed path is a position in an array, or the name of a field.
covers createIndexes
given things
  { _id: 1, a: [5, 6] }
  { _id: 2, a: [{ b: 1 }, { c: 2 }] }
  { _id: 3, a: { "0": 5 } }
  { _id: 4, a: [] }
  { _id: 5 }
  { _id: 6, a: [{ "1": 7 }] }
when { createIndexes: "things", indexes: [{ key: { "a.0": 1 }, name: "first" }, { key: { "a.1": 1 }, name: "second" }] }
then { ok: 1 }
when { find: "things", filter: { "a.0": 5 }, hint: "first", sort: { _id: 1 }, projection: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
differs Choice of a plan
when { find: "things", filter: { "a.0": null }, hint: "first", sort: { _id: 1 }, projection: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 5 }
  { _id: 6 }
when { find: "things", filter: { "a.1": 7 }, hint: "second", projection: { _id: 1 } }
docs
  { _id: 6 }
when { insert: "things", documents: [{ _id: 7, a: [{ "0": 1 }] }] }
fails Location16746
