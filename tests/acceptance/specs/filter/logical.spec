covers $and $or $nor $not $expr $comment $alwaysTrue $alwaysFalse
given things
  { _id: 1, a: 1, b: 1 }
  { _id: 2, a: 1, b: 2 }
  { _id: 3, a: 2 }
  { _id: 4, a: [1, 2], b: null }

when { find: "things", filter: { $and: [{ a: 1 }, { b: 2 }] }, projection: { _id: 1 } }
docs
  { _id: 2 }

when { find: "things", filter: { $or: [{ b: 1 }, { a: 2 }] }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }

when { find: "things", filter: { $nor: [{ a: 2 }, { b: 1 }] }, projection: { _id: 1 } }
docs
  { _id: 2 }

when { find: "things", filter: { b: { $not: { $gt: 1 } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }

when { find: "things", filter: { $expr: { $eq: ["$a", "$b"] }, $comment: "why" }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { $or: [] } }
fails BadValue

when { find: "things", filter: { $and: { a: 1 } } }
fails BadValue

when { count: "things", query: { $alwaysTrue: 1 } }
then { n: 4 }
when { count: "things", query: { $alwaysFalse: 1 } }
then { n: 0 }
when { count: "things", query: { $alwaysTrue: 5 } }
fails FailedToParse
