# Array positions, numbers at their limits, and legacy spellings.
covers $mod $jsonSchema $geoWithin find
given things
  { _id: 1, a: [1, 5], b: [[1, 2]], v: 1e300, price: 19.99 }
  { _id: 2, b: [1], v: 17, price: 0.075, p: [1, 1] }
finds
  { "b.0": 1 } -> [2]
  { "a.0.x": null } -> [2]
  { a: { $gt: MinKey } } -> [1, 2]
  { v: { $mod: [10, 7] } } -> [2]
  { v: { $mod: [1e19, 1] } } -> fails BadValue
  { $jsonSchema: { properties: { price: { multipleOf: 0.01 } } } } -> [1]
  { p: { $within: { $box: [[0, 0], [2, 2]] } } } -> [2]
shows
  { a: { $elemMatch: { $gt: 1 } }, b: 0, v: 0 } -> { _id: 1, a: [5], price: 19.99 }
  { a: { $elemMatch: { $gt: 1 } }, price: 1 } -> { _id: 1, price: 19.99, a: [5] }
  { "a.x.$": 1 } | { a: 5 } -> fails Location51247
when { find: "things", sort: { _id: 1 }, returnKey: true }
docs
  { _id: 1 }
  { _id: 2 }
when { find: "things", sort: { _id: 1 }, projection: { _id: 1 }, skip: 1.5, batchSize: 2.5 }
docs
  { _id: 2 }
when { find: "things", sort: { v: "up" } }
fails Location15974
when { find: "things", sort: { "v..x": 1 } }
fails Location15998
# A sort compares an array at an explicit position whole.
given things
  { _id: 1, a: [[0]] }
  { _id: 2, a: [5] }
  { _id: 3 }
  { _id: 4, a: [[]] }
pipelines
  [{ $sort: { "a.0": 1 } }, { $project: { _id: 1 } }] -> [{ _id: 4 }, { _id: 3 }, { _id: 2 }, { _id: 1 }]
