# Keys of the index in place of documents.
covers find
when { insert: "plain", documents: [{ _id: 1, a: 1, b: [5, 6], c: "x" }, { _id: 2, a: 2, b: [6], c: "y" }, { _id: 3, a: 3, c: "z" }] }
then { n: 3 }
when { createIndexes: "plain", indexes: [{ key: { a: 1, c: -1 }, name: "a_1_c_-1" }, { key: { b: 1 }, name: "b_1" }, { key: { "d.e": 1 }, name: "d.e_1" }] }
then { ok: 1 }
when { find: "plain", filter: { a: { $gte: 2 } }, returnKey: true }
docs
  { a: 2, c: "y" }
  { a: 3, c: "z" }
when { find: "plain", filter: { b: 6 }, returnKey: true }
docs
  { b: 6 }
  { b: 6 }
# In whatever order, and without what the projection says.
when { find: "plain", filter: { a: { $gte: 1 } }, sort: { c: -1 }, projection: { b: 1 }, skip: 1, limit: 1, returnKey: true }
docs
  { a: 2, c: "y" }
when { find: "plain", filter: { _id: 2 }, returnKey: true }
docs
  { _id: 2 }
when { find: "plain", filter: { _id: { $gt: 1 } }, returnKey: true }
docs
  { _id: 2 }
  { _id: 3 }
when { find: "plain", filter: { "d.e": null }, hint: "d.e_1", limit: 1, returnKey: true }
docs
  { "d.e": null }
# Where no index is used there is no key.
when { find: "plain", filter: { c: "x" }, returnKey: true }
docs
  { }
when { find: "plain", hint: { $natural: 1 }, returnKey: true, limit: 2 }
docs
  { }
  { }
