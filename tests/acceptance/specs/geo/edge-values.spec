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
# Object mappers write empty and wrapped locations. A 2d index accepts them, and its bounds are inclusive.
given mapped
  { _id: 1, p: [1, 2] }
when { createIndexes: "mapped", indexes: [{ key: { p: "2d" }, name: "plane" }] }
then { ok: 1 }
when { insert: "mapped", documents: [{ _id: 2, p: {} }, { _id: 3, p: [[]] }, { _id: 4, p: { coordinates: [] } }, { _id: 5, p: { coordinates: [1, 2] } }, { _id: 6, p: { a: {} } }, { _id: 7, p: [180, 180] }] }
then { n: 6 }
when { find: "mapped", filter: { p: { $geoWithin: { $box: [[0, 0], [180, 180]] } } }, projection: { _id: 1 } }
docs any order
  { _id: 1 }
  { _id: 7 }
when { delete: "mapped", deletes: [{ q: {}, limit: 0 }] }
then { n: 7 }
