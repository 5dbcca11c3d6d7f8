# Sort paths through one array take their values from the same element.
given things
  { _id: 1, a: [{ x: 1, y: 9 }, { x: 2, y: 0 }] }
  { _id: 2, a: [{ x: 1, y: 5 }, { x: 2, y: 3 }] }
when { aggregate: "things", pipeline: [{ $sort: { "a.x": 1, "a.y": 1 } }, { $limit: 1 }, { $project: { _id: 1 } }], cursor: {} }
docs
  { _id: 2 }
when { aggregate: "things", pipeline: [{ $sort: { "a.x": 1, "a.y": -1 } }, { $limit: 1 }, { $project: { _id: 1 } }], cursor: {} }
docs
  { _id: 1 }
when { aggregate: "things", pipeline: [{ $sort: { "a.x": -1, "a.y": -1 } }, { $limit: 1 }, { $project: { _id: 1 } }], cursor: {} }
docs
  { _id: 2 }
