# min and max: from one key of the hinted index to before another.
given things
  { _id: 1, a: 1, b: "x" }
  { _id: 2, a: 2, b: "y" }
  { _id: 3, a: 2, b: "z" }
  { _id: 4, a: 3, b: "x" }
  { _id: 5, b: "none" }
when { createIndexes: "things", indexes: [{ key: { a: 1, b: -1 }, name: "ab" }] }
then { ok: 1 }
when { find: "things", min: { a: 2, b: "y" }, max: { a: 3, b: "x" }, hint: "ab", sort: { a: 1 } }
docs
  { _id: 2, a: 2, b: "y" }
when { find: "things", min: { a: 2, b: "zz" }, hint: { a: 1, b: -1 }, sort: { a: 1, b: -1 }, projection: { _id: 1, a: 1, b: 1 } }
docs
  { _id: 3, a: 2, b: "z" }
  { _id: 2, a: 2, b: "y" }
  { _id: 4, a: 3, b: "x" }
when { find: "things", max: { a: 2, b: "z" }, hint: "ab", filter: { a: { $exists: true } } }
docs
  { _id: 1, a: 1, b: "x" }
when { find: "things", min: { a: 2, b: "y" } }
fails NoQueryExecutionPlans
when { find: "things", min: { a: 2 }, hint: "ab" }
fails Location51174
when { find: "things", min: { b: "y", a: 2 }, hint: "ab" }
fails Location51174
when { find: "things", min: { a: 3, b: "x" }, max: { a: 2, b: "x" }, hint: "ab" }
fails Location51175
when { find: "things", min: { a: 3, b: "x" }, max: { a: 2 }, hint: "ab" }
fails Location51176
when { find: "things", min: { a: 3, b: "x" }, hint: "missing" }
fails BadValue
