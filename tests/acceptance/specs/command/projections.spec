covers find
given things
  { _id: 1, a: 1, b: { c: 1, d: { e: 2 } }, l: [1, 2, 3, 4, 5], o: [{ x: 1, y: 1 }, { x: 2, y: 2 }, 7, [{ x: 3, y: 3 }]], n: null }
shows
  {} -> { _id: 1, a: 1, b: { c: 1, d: { e: 2 } }, l: [1, 2, 3, 4, 5], o: [{ x: 1, y: 1 }, { x: 2, y: 2 }, 7, [{ x: 3, y: 3 }]], n: null }
  { a: 1 } -> { _id: 1, a: 1 }
  { a: true, _id: 0 } -> { a: 1 }
  { _id: 1 } -> { _id: 1 }
  { _id: 0, l: 0, o: 0, b: 0 } -> { a: 1, n: null }
  { "b.d.e": 1, _id: 0 } -> { b: { d: { e: 2 } } }
  { b: { d: 1 }, _id: 0 } -> { b: { d: { e: 2 } } }
  { "b.c": 0, l: 0, o: 0, _id: 0 } -> { a: 1, b: { d: { e: 2 } }, n: null }
  { "a.z": 1, _id: 0 } -> {}
  { "n.z": 1, _id: 0 } -> {}
  { "o.x": 1, _id: 0 } -> { o: [{ x: 1 }, { x: 2 }, [{ x: 3 }]] }
  { "o.x": 0, l: 0, b: 0, _id: 0 } -> { a: 1, o: [{ y: 1 }, { y: 2 }, 7, [{ y: 3 }]], n: null }
  { gone: 1, _id: 0 } -> {}
  { n: 1, a: 1, _id: 0 } -> { a: 1, n: null }
  { a: 1.5, _id: 0 } -> { a: 1 }
  { a: NumberDecimal("0"), b: 0, l: 0, o: 0 } -> { _id: 1, n: null }
shows
  { l: { $slice: 2 }, a: 1, _id: 0 } -> { a: 1, l: [1, 2] }
  { l: { $slice: -2 }, o: 0, b: 0, n: 0 } -> { _id: 1, a: 1, l: [4, 5] }
  { l: { $slice: [1, 2] }, a: 1, _id: 0 } -> { a: 1, l: [2, 3] }
  { l: { $slice: [-2, 1] }, a: 1, _id: 0 } -> { a: 1, l: [4] }
  { a: { $slice: 2 }, _id: 0, o: 0, b: 0, l: 0 } -> { a: 1, n: null }
  { l: { $slice: [1, 0] }, a: 1 } -> fails Location28724
  { l: { $slice: "x" }, a: 1 } -> fails Location28667
  { l: { $elemMatch: { $gt: 2 } }, _id: 0 } -> { l: [3] }
  { o: { $elemMatch: { x: 2 } }, _id: 0 } -> { o: [{ x: 2, y: 2 }] }
  { l: { $elemMatch: { $gt: 9 } }, _id: 0 } -> {}
  { a: { $elemMatch: { $eq: 1 } }, _id: 0 } -> {}
  { "l.$": 1, _id: 0 } | { l: { $gt: 3 } } -> { l: [4] }
  { "o.$": 1, _id: 0 } | { "o.x": 2 } -> { o: [{ x: 2, y: 2 }] }
  { "l.$": 1 } -> fails Location51246
  { "l.$": 0 } | { l: 1 } -> fails Location31395
  { "l.$": 1, "o.$": 1 } | { l: 1 } -> fails Location31276
  { "l.$": 1, o: { $elemMatch: { x: 1 } } } | { l: 1 } -> fails Location31255
shows
  { s: { $add: ["$a", 1] }, _id: 0 } -> { s: 2 }
  { a: "$b.c", _id: 0 } -> { a: 1 }
  { a: "x", _id: 0 } -> { a: "x" }
  { "b.f": "$a", _id: 0 } -> { b: { f: 1 } }
  { x: ["$a", "$gone"], _id: 0 } -> { x: [1, null] }
  { x: { $literal: 1 }, _id: 0 } -> { x: 1 }
  { a: 1, x: "$$REMOVE", _id: 0 } -> { a: 1 }
  { a: 1, l: 0 } -> fails Location31254
  { a: 0, l: 1 } -> fails Location31253
  { "b.c": 1, b: 1 } -> fails Location31250
  { b: 1, "b.c": 1 } -> fails Location31249
  { a: { $what: 1 } } -> fails Location31325
  { a: {} } -> fails Location51270
  { "": 1 } -> fails Location40352
  { "a.": 1 } -> fails Location40353
  { "$a": 1 } -> fails Location16410
