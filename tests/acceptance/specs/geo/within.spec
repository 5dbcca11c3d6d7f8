# What lies within an area, or meets a geometry: by a scan, and by an index on the sphere.
covers $geoWithin $geoIntersects
given places
  { _id: 1, loc: { type: "Point", coordinates: [2, 2] } }
  { _id: 2, loc: { type: "Point", coordinates: [20, 2] } }
  { _id: 3, loc: [3, 3] }
  { _id: 4, loc: { lng: 4, lat: 4 } }
  { _id: 5, loc: { type: "LineString", coordinates: [[1, 1], [5, 5]] } }
  { _id: 6, loc: { type: "LineString", coordinates: [[1, 5], [15, 5]] } }
  { _id: 7, loc: { type: "Polygon", coordinates: [[[6, 6], [8, 6], [8, 8], [6, 8], [6, 6]]] } }
  { _id: 8, loc: { type: "MultiPoint", coordinates: [[2, 3], [30, 30]] } }
  { _id: 9, loc: { type: "GeometryCollection", geometries: [{ type: "Point", coordinates: [1, 2] }, { type: "LineString", coordinates: [[2, 2], [3, 2]] }] } }
  { _id: 10, loc: null }
  { _id: 11 }
  { _id: 12, loc: [[1, 1], [40, 40]] }
  { _id: 13, a: [{ loc: [5, 5] }, { loc: [50, 5] }] }
  { _id: 14, loc: { type: "Polygon", coordinates: [[[-1, -1], [11, -1], [11, 11], [-1, 11], [-1, -1]], [[1, 1], [1, 9], [9, 9], [9, 1], [1, 1]]] } }
when { find: "places", filter: { loc: { $geoWithin: { $geometry: { type: "Polygon", coordinates: [[[0, 0], [10, 0], [10, 10], [0, 10], [0, 0]]] } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 7 }
  { _id: 9 }
  { _id: 12 }
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "Polygon", coordinates: [[[0, 0], [10, 0], [10, 10], [0, 10], [0, 0]], [[5.5, 5.5], [5.5, 9], [9, 9], [9, 5.5], [5.5, 5.5]]] } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 6 }
  { _id: 8 }
  { _id: 9 }
  { _id: 12 }
  { _id: 14 }
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "Point", coordinates: [7, 7] } } } }, projection: { _id: 1 } }
docs
  { _id: 7 }
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "LineString", coordinates: [[0, 7], [20, 7]] } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 7 }
  { _id: 14 }
when { find: "places", filter: { loc: { $geoWithin: { $box: [[0, 0], [4, 4]] } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }
  { _id: 12 }
when { find: "places", filter: { loc: { $geoWithin: { $center: [[2, 2], 1.5] } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 12 }
when { find: "places", filter: { loc: { $geoWithin: { $polygon: [[0, 0], [6, 0], [0, 6]] } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 12 }
when { find: "places", filter: { loc: { $geoWithin: { $centerSphere: [[2, 2], 0.03] } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 9 }
  { _id: 12 }
when { find: "places", filter: { "a.loc": { $geoWithin: { $box: [[4, 4], [6, 6]] } } }, projection: { _id: 1 } }
docs
  { _id: 13 }
when { aggregate: "places", pipeline: [{ $match: { loc: { $not: { $geoWithin: { $box: [[0, 0], [100, 100]] } } } } }, { $count: "n" }], cursor: {} }
docs
  { n: 9 }
# The same by an index. Only Ostraka indexes an array of points on the sphere.
when { update: "places", updates: [{ q: { _id: 12 }, u: { $set: { loc: [1, 1] } } }] }
then { nModified: 1 }
when { createIndexes: "places", indexes: [{ key: { loc: "2dsphere" }, name: "sphere" }, { key: { "a.loc": "2d", _id: 1 }, name: "plane" }] }
then { ok: 1 }
when { find: "places", filter: { loc: { $geoWithin: { $geometry: { type: "Polygon", coordinates: [[[0, 0], [10, 0], [10, 10], [0, 10], [0, 0]]] } } } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "sphere" }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 7 }
  { _id: 9 }
  { _id: 12 }
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "LineString", coordinates: [[0, 7], [20, 7]] } } } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "sphere" }
docs
  { _id: 7 }
  { _id: 14 }
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "MultiPolygon", coordinates: [[[[29, 29], [31, 29], [31, 31], [29, 31], [29, 29]]], [[[19, 1], [21, 1], [21, 3], [19, 3], [19, 1]]]] } } } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "sphere" }
docs
  { _id: 2 }
  { _id: 8 }
when { find: "places", filter: { loc: { $geoWithin: { $centerSphere: [[2, 2], 0.03] } } }, projection: { _id: 1 }, sort: { _id: 1 }, hint: "sphere" }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 9 }
  { _id: 12 }
when { find: "places", filter: { "a.loc": { $geoWithin: { $center: [[51, 5], 2] } } }, projection: { _id: 1 }, hint: "plane" }
docs
  { _id: 13 }
when { find: "places", filter: { loc: { $geoWithin: { $box: [[0, 0], [4, 4]] } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }
  { _id: 12 }
# Errors.
when { find: "places", filter: { loc: { $geoWithin: { $geometry: { type: "Point", coordinates: [0, 0] } } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $geometry: { type: "Polygon", coordinates: [[[0, 0], [10, 0], [10, 10], [0, 10]]] } } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $geometry: { type: "Polygon", coordinates: [[[0, 0], [10, 10], [10, 0], [0, 10], [0, 0]]] } } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $triangle: [] } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: 1 } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $center: [[0, 0], -1] } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $centerSphere: [[200, 0], 1] } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoWithin: { $polygon: [[0, 0], [1, 1]] } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoIntersects: { $box: [[0, 0], [1, 1]] } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "Spiral", coordinates: [0, 0] } } } } }
fails BadValue
when { find: "places", filter: { loc: { $geoIntersects: { $geometry: { type: "Point", coordinates: [0, 95] } } } } }
fails BadValue
when { insert: "places", documents: [{ _id: 20, loc: { type: "Point", coordinates: [200, 0] } }] }
fails Location16755
when { insert: "places", documents: [{ _id: 20, loc: { type: "Polygon", coordinates: [[[0, 0], [1, 1], [1, 0]]] } }] }
fails Location16755
when { insert: "places", documents: [{ _id: 20, a: { loc: [181, 0] } }] }
fails Location13027
when { insert: "places", documents: [{ _id: 20, a: { loc: ["x", 0] } }] }
fails Location16804
when { update: "places", updates: [{ q: { _id: 1 }, u: { $set: { loc: [0, 100] } } }] }
fails Location16755
when { createIndexes: "places", indexes: [{ key: { b: 1, loc: "2d" }, name: "x" }] }
fails Location16801
when { createIndexes: "places", indexes: [{ key: { loc: "2d" }, name: "x", bits: 33 }] }
fails InvalidOptions
when { createIndexes: "places", indexes: [{ key: { loc: "2d" }, name: "x", min: 5, max: 5 }] }
fails InvalidOptions
when { createIndexes: "places", indexes: [{ key: { _id: 1, loc: "2dsphere" }, name: "compound" }] }
then { ok: 1 }
when { createIndexes: "places", indexes: [{ key: { loc: "2dsphere" }, name: "x", "2dsphereIndexVersion": 9 }] }
fails CannotCreateIndex
when { createIndexes: "places", indexes: [{ key: { loc: "2dsphere", b: "2d" }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "places", indexes: [{ key: { b: 1 }, name: "x", bits: 5 }] }
then { ok: 1 }
differs Geospatial indexes
when { insert: "places", documents: [{ _id: 30, loc: [[1, 1], [40, 40]] }] }
then { n: 1 }
differs Geospatial indexes
when { count: "places", query: { loc: { $geoWithin: { $centerSphere: [[40, 40], 0.01] } } }, hint: "sphere" }
then { n: 1 }
