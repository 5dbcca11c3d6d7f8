covers $all $elemMatch $size
given things
  { _id: 1, x: [1, 2, 3] }
  { _id: 2, x: [] }
  { _id: 3, x: 2 }
  { _id: 4 }
  { _id: 5, x: [{ a: 1, b: 2 }, { a: 3, b: 4 }] }

when { find: "things", filter: { x: { $all: [1, 3] } }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { x: { $all: [2] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }

when { find: "things", filter: { x: { $size: 0 } }, projection: { _id: 1 } }
docs
  { _id: 2 }

when { find: "things", filter: { x: { $elemMatch: { a: 1, b: 4 } } } }
docs

when { find: "things", filter: { x: { $elemMatch: { a: 3, b: 4 } } }, projection: { _id: 1 } }
docs
  { _id: 5 }

when { find: "things", filter: { x: { $elemMatch: { $gt: 1, $lt: 3 } } }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { "x.a": 1 }, projection: { _id: 1 } }
docs
  { _id: 5 }

when { find: "things", filter: { "x.1": 2 }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { x: { $size: -1 } } }
fails BadValue

when { find: "things", filter: { x: { $all: 1 } } }
fails BadValue
