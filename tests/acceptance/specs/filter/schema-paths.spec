# Dotted names in a JSON Schema are paths.
covers $jsonSchema
given things
  { _id: 1 }
  { _id: 2, o: { x: 1 } }
  { _id: 3, o: { x: "s" } }
  { _id: 4, o: [{ x: 1 }, { x: "s" }] }
  { _id: 5, o: { x: ["s"] } }
  { _id: 6, o: [[{ x: 1 }]] }
  { _id: 7, o: [{ x: 1 }, { x: 9 }] }
  { _id: 8, o: ["s"] }
finds
  { $jsonSchema: { required: ["o.x"] } } -> [2, 3, 4, 5, 7]
  { $jsonSchema: { properties: { "o.x": { bsonType: "string" } } } } -> [1, 3, 4, 6, 8]
  { $jsonSchema: { properties: { "o.x": { not: { bsonType: "string" } } } } } -> [1, 2, 5, 6, 7, 8]
  { $jsonSchema: { properties: { "o.x": { minimum: 5, maximum: 6 } } } } -> [1, 3, 5, 6, 7, 8]
  { $jsonSchema: { properties: { "o.0": { bsonType: "string" } } } } -> [1, 2, 3, 5, 8]
  { $jsonSchema: { dependencies: { "o.x": ["z"] } } } -> [1, 6, 8]
  { $jsonSchema: { dependencies: { _id: ["o.x"] } } } -> [2, 3, 4, 5, 7]

when { create: "checked", validator: { $jsonSchema: { required: ["o.x"], properties: { "o.x": { bsonType: "string" } } } } }
then { ok: 1 }
when { insert: "checked", documents: [{ o: { x: 1 } }] }
fails DocumentValidationFailure
when { insert: "checked", documents: [{ o: { x: "s" } }] }
then { n: 1 }
differs Dotted names in $jsonSchema
when { insert: "checked", documents: [{ "o.x": "s" }] }
then { n: 1 }
