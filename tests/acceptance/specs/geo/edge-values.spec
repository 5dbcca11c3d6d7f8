# An empty document is no location, and a document's distance is that of its nearest point.
given places
  { _id: 1, p: [{ g: [1, 0] }, { g: [9, 0] }] }
  { _id: 2, p: { g: {} } }
  { _id: 3, p: { g: [5, 0] } }
when { createIndexes: "places", indexes: [{ key: { "p.g": "2dsphere" }, name: "sphere" }] }
then { ok: 1 }
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0], spherical: true, minDistance: 0.05, distanceField: "d" } }, { $project: { _id: 1 } }], cursor: {} }
docs
  { _id: 3 }
when { createIndexes: "places", indexes: [{ key: { "p.g": "2d" }, name: "plane" }] }
then { ok: 1 }
