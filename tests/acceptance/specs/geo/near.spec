# By distance: in metres of GeoJSON, in radians of pairs on the sphere, in units of the plane.
covers $near $nearSphere $geoNear
given places
  { _id: 1, loc: { type: "Point", coordinates: [0, 0] }, p: [0, 0], k: 1 }
  { _id: 2, loc: { type: "Point", coordinates: [0, 1] }, p: [0, 1], k: 2 }
  { _id: 3, loc: { type: "Point", coordinates: [3, 0] }, p: [3, 0], k: 1 }
  { _id: 4, loc: { type: "LineString", coordinates: [[2, -5], [2, 5]] }, k: 2 }
  { _id: 5, loc: { type: "Polygon", coordinates: [[[10, 10], [20, 10], [20, 20], [10, 20], [10, 10]]] }, p: [[90, 0], [0, 0.5]], k: 1 }
  { _id: 6, loc: { type: "Point", coordinates: [180, 0] }, p: [179, 0], k: 1 }
  { _id: 7 }
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } } }
fails NoQueryExecutionPlans
when { aggregate: "places", pipeline: [{ $geoNear: { near: { type: "Point", coordinates: [0, 0] }, distanceField: "d" } }], cursor: {} }
fails IndexNotFound
when { createIndexes: "places", indexes: [{ key: { loc: "2dsphere", k: 1 }, name: "sphere" }, { key: { p: "2d" }, name: "plane" }] }
then { ok: 1 }
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } }, projection: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 4 }
  { _id: 3 }
  { _id: 5 }
  { _id: 6 }
when { find: "places", filter: { loc: { $nearSphere: { $geometry: { type: "Point", coordinates: [0, 0] }, $minDistance: 1000, $maxDistance: 300000 } } }, projection: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 4 }
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [15, 15] } } }, k: 1 }, projection: { _id: 1 }, limit: 2 }
docs
  { _id: 5 }
  { _id: 3 }
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } }, projection: { _id: 1 }, skip: 1, limit: 2, batchSize: 1 }
docs
  { _id: 2 }
  { _id: 4 }
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } }, projection: { _id: 1 }, sort: { k: -1, _id: 1 }, limit: 3 }
docs
  { _id: 2 }
  { _id: 4 }
  { _id: 1 }
when { find: "places", filter: { loc: { $nearSphere: [0, 0], $maxDistance: 0.02 } }, projection: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
when { find: "places", filter: { p: { $near: [0, 0.2] } }, projection: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 5 }
  { _id: 2 }
  { _id: 3 }
  { _id: 6 }
when { find: "places", filter: { p: { $near: [0, 0], $maxDistance: 1, $minDistance: 0.5 } }, projection: { _id: 1 } }
docs
  { _id: 5 }
  { _id: 2 }
differs Geospatial indexes
when { find: "places", filter: { p: { $nearSphere: [-179, 0], $maxDistance: 0.04 } }, projection: { _id: 1 } }
docs
  { _id: 6 }
differs Geospatial indexes
when { aggregate: "places", pipeline: [{ $geoNear: { near: { type: "Point", coordinates: [0, 0] }, distanceField: "at.d", maxDistance: 400000, includeLocs: "at.loc", distanceMultiplier: 0.001, query: { k: 1 } } }, { $project: { d: { $round: ["$at.d", 3] }, loc: "$at.loc" } }], cursor: {} }
docs
  { _id: 1, d: 0.0, loc: { type: "Point", coordinates: [0, 0] } }
  { _id: 3, d: 333.957, loc: { type: "Point", coordinates: [3, 0] } }
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0], distanceField: "d", spherical: true, key: "loc" } }, { $limit: 2 }, { $project: { d: { $round: ["$d", 6] } } }], cursor: {} }
docs
  { _id: 1, d: 0.0 }
  { _id: 2, d: 0.017453 }
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0], distanceField: "d", key: "p" } }, { $skip: 1 }, { $limit: 2 }, { $project: { d: 1 } }], cursor: {} }
docs
  { _id: 5, d: 0.5 }
  { _id: 2, d: 1.0 }
differs Geospatial indexes
when { aggregate: "places", pipeline: [{ $geoNear: { near: { type: "Point", coordinates: [0, 0] }, distanceField: "d", minDistance: 1 } }, { $group: { _id: "$k", first: { $first: "$_id" } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: 1, first: 3 }
  { _id: 2, first: 2 }
when { delete: "places", deletes: [{ q: { loc: { $near: { $geometry: { type: "Point", coordinates: [180, 0] }, $maxDistance: 10 } } }, limit: 0 }] }
then { n: 1 }
# Errors.
when { find: "places", filter: { p: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } } }
fails NoQueryExecutionPlans
when { find: "places", filter: { $or: [{ loc: { $near: [0, 0] } }, { k: 1 }] } }
fails BadValue
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Polygon", coordinates: [[[10, 10], [20, 10], [20, 20], [10, 20], [10, 10]]] } } } } }
fails BadValue
when { find: "places", filter: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] }, $maxDistance: -1 } } } }
fails BadValue
when { find: "places", filter: { p: { $near: [0, 0] }, loc: { $near: [0, 0] } } }
fails BadValue
when { find: "places", filter: { p: { $near: "x" } } }
fails BadValue
when { aggregate: "places", pipeline: [{ $match: { p: { $near: [0, 0] } } }], cursor: {} }
fails Location5626500
when { aggregate: "places", pipeline: [{ $match: { k: 1 } }, { $geoNear: { near: [0, 0], distanceField: "d" } }], cursor: {} }
fails Location40603
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0] } }], cursor: {} }
fails Location25278
when { aggregate: "places", pipeline: [{ $geoNear: { distanceField: "d" } }], cursor: {} }
fails Location5860400
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0], distanceField: "d", limit: 5 } }], cursor: {} }
fails Location50858
when { aggregate: "places", pipeline: [{ $geoNear: { near: [0, 0], distanceField: "d", maxDistance: "x" } }], cursor: {} }
fails TypeMismatch
when { aggregate: "places", pipeline: [{ $facet: { a: [{ $geoNear: { near: [0, 0], distanceField: "d" } }] } }], cursor: {} }
fails Location40600
