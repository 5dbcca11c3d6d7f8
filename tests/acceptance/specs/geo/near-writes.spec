# A write of one document takes the nearest, or the one that matches best, wherever it is.
covers $near findAndModify update delete
given places
  { _id: 1, loc: { type: "Point", coordinates: [5, 0] }, t: "red" }
  { _id: 2, loc: { type: "Point", coordinates: [1, 0] }, t: "red fox red dog" }
  { _id: 3, loc: { type: "Point", coordinates: [3, 0] }, t: "a red house of stone" }
  { _id: 4, loc: { type: "Point", coordinates: [0.5, 0] }, t: "red red red" }
when { createIndexes: "places", indexes: [{ key: { loc: "2dsphere" }, name: "sphere" }, { key: { t: "text" }, name: "words" }] }
then { ok: 1 }
when { findAndModify: "places", query: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } }, update: { $set: { a: 1 } }, fields: { _id: 1 } }
then { value: { _id: 4 } }
when { findAndModify: "places", query: { loc: { $near: { $geometry: { type: "Point", coordinates: [0, 0] } } } }, sort: { _id: 1 }, update: { $set: { a: 1 } }, fields: { _id: 1 } }
then { value: { _id: 1 } }
when { update: "places", updates: [{ q: { loc: { $near: { $geometry: { type: "Point", coordinates: [1.1, 0] } } } }, u: { $set: { b: 1 } } }] }
then { n: 1, nModified: 1 }
when { distinct: "places", key: "_id", query: { b: 1 } }
then { values: [2] }
when { findAndModify: "places", query: { $text: { $search: "red" } }, sort: { score: { $meta: "textScore" } }, update: { $set: { c: 1 } }, fields: { _id: 1 } }
then { value: { _id: 4 } }
when { delete: "places", deletes: [{ q: { loc: { $near: { $geometry: { type: "Point", coordinates: [2.9, 0] } } } }, limit: 1 }] }
then { n: 1 }
when { distinct: "places", key: "_id" }
then { values: [1, 2, 4] }
