covers find getMore count distinct
given things
  { _id: 1, x: 3, t: ["a", "b"] }
  { _id: 2, x: 1, t: "a" }
  { _id: 3, x: 2 }
  { _id: 4, t: null }

when { find: "things", sort: { x: -1 }, batchSize: 1 }
docs
  { _id: 1, x: 3, t: ["a", "b"] }
  { _id: 3, x: 2 }
  { _id: 2, x: 1, t: "a" }
  { _id: 4, t: null }
when { find: "things", sort: { _id: 1 }, skip: 1, limit: 2, projection: { x: 1, _id: 0 } }
docs
  { x: 1 }
  { x: 2 }
when { find: "things", filter: { _id: 3 } }
docs
  { _id: 3, x: 2 }
when { find: "nothing" }
docs
when { find: "things", batchSize: 0, sort: { _id: 1 }, projection: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }

when { count: "things" }
then { n: 4 }
when { count: "things", query: { x: { $gt: 1 } }, skip: 1 }
then { n: 1 }
when { count: "things", limit: -2 }
then { n: 2 }
when { count: "nothing" }
then { n: 0 }

when { distinct: "things", key: "t" }
then { values: [null, "a", "b"] }
when { distinct: "things", key: "x", query: { x: { $lt: 3 } } }
then { values: [1, 2] }
when { distinct: "nothing", key: "x" }
then { values: [] }

when { find: "things", skip: -1 }
fails BadValue
when { find: "things", filter: 5 }
fails TypeMismatch
when { find: "things", color: "red" }
fails IDLUnknownField
when { find: 5 }
fails TypeMismatch
when { count: "things", skip: -1 }
fails BadValue
when { distinct: "things" }
fails IDLFailedToParse
when { getMore: { "$numberLong": "12345" }, collection: "things" }
fails CursorNotFound
when { find: "things", sort: { $natural: 1, a: 1 } }
fails BadValue
when { find: "things", sort: { a: 1, $natural: 1 } }
fails BadValue
