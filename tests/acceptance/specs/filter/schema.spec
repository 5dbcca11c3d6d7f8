# JSON Schema as a filter: each keyword, on values of its type, of others, and on what is missing.
covers $jsonSchema
given things
  { _id: 1, n: 5, s: "abc", o: { a: 1, b: 2 }, l: [1, 2, 3] }
  { _id: 2, n: { $numberLong: "10" }, s: "ab", o: { a: 1 }, l: [1, 1] }
  { _id: 3, n: 2.5, s: "", o: {}, l: [] }
  { _id: 4, n: null, s: 7, o: [], l: "none" }
  { _id: 5 }
  { _id: 6, n: { $numberDecimal: "7.5" }, s: "αβγδ", o: { S_x: "y", c: true }, l: [{ a: 1, b: 2 }, { b: 2, a: 1 }] }

when { find: "things", filter: { $jsonSchema: {} }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 6 }
when { count: "things", query: { $jsonSchema: { required: ["n"] } } }
then { n: 5 }
when { count: "things", query: { $jsonSchema: { type: "object" } } }
then { n: 6 }
when { count: "things", query: { $jsonSchema: { bsonType: "array" } } }
then { n: 0 }
when { find: "things", filter: { $jsonSchema: { properties: { n: { bsonType: "int" } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 5 }
when { find: "things", filter: { $jsonSchema: { properties: { n: { type: "number" } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 5 }
  { _id: 6 }
when { find: "things", filter: { $jsonSchema: { properties: { n: { bsonType: ["long", "null"] } }, required: ["n"] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 4 }

# Bounds of numbers
when { find: "things", filter: { n: { $exists: true }, $jsonSchema: { properties: { n: { minimum: 5 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 4 }
  { _id: 6 }
when { find: "things", filter: { n: { $type: "number" }, $jsonSchema: { properties: { n: { minimum: 5, exclusiveMinimum: true, maximum: 10 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 6 }
when { find: "things", filter: { n: { $type: "number" }, $jsonSchema: { properties: { n: { maximum: 10, exclusiveMaximum: true, multipleOf: 2.5 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 6 }

# Strings count in characters
when { find: "things", filter: { s: { $type: "string" }, $jsonSchema: { properties: { s: { minLength: 3, maxLength: 4 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 6 }
when { find: "things", filter: { $jsonSchema: { properties: { s: { pattern: "b$" } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 4 }
  { _id: 5 }
when { find: "things", filter: { $jsonSchema: { required: ["s"], properties: { s: { enum: ["abc", 7.0, ""] } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 4 }

# Objects
when { find: "things", filter: { $jsonSchema: { required: ["o"], properties: { o: { bsonType: "object", minProperties: 1, maxProperties: 1 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
when { find: "things", filter: { $jsonSchema: { required: ["o"], properties: { o: { bsonType: "object", properties: { a: {} }, additionalProperties: false } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
when { find: "things", filter: { $jsonSchema: { required: ["o"], properties: { o: { bsonType: "object", patternProperties: { "^S_": { type: "string" } }, additionalProperties: { type: "boolean" } } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 3 }
  { _id: 6 }
when { find: "things", filter: { $jsonSchema: { required: ["o"], properties: { o: { bsonType: "object", dependencies: { a: ["b"], c: { required: ["S_x"] } } } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 6 }

# Arrays
when { find: "things", filter: { $jsonSchema: { required: ["l"], properties: { l: { bsonType: "array", minItems: 2, maxItems: 2 } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 6 }
when { find: "things", filter: { $jsonSchema: { required: ["l"], properties: { l: { bsonType: "array", uniqueItems: true } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
when { find: "things", filter: { $jsonSchema: { required: ["l"], properties: { l: { bsonType: "array", items: { bsonType: "int" } } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
when { find: "things", filter: { $jsonSchema: { required: ["l"], properties: { l: { bsonType: "array", items: [{ enum: [1] }], additionalItems: { enum: [1] } } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
when { find: "things", filter: { $jsonSchema: { required: ["l"], properties: { l: { bsonType: "array", items: [{}, {}], additionalItems: false } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
  { _id: 6 }

# Combinations
when { find: "things", filter: { $jsonSchema: { required: ["s"], properties: { s: { allOf: [{ type: "string" }, { minLength: 1 }], not: { enum: ["ab"] } } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 6 }
when { find: "things", filter: { $jsonSchema: { anyOf: [{ required: ["n"], properties: { n: { bsonType: "null" } } }, { not: { required: ["n"] } }] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 4 }
  { _id: 5 }
when { find: "things", filter: { $jsonSchema: { required: ["n"], properties: { n: { oneOf: [{ minimum: 5 }, { bsonType: "null" }] } } } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 6 }
when { find: "things", filter: { $nor: [{ $jsonSchema: { required: ["n"] } }] }, projection: { _id: 1 } }
docs
  { _id: 5 }
when { count: "things", query: { $jsonSchema: { title: "t", description: "d", properties: { n: { title: "x" } } } } }
then { n: 6 }
when { aggregate: "things", pipeline: [{ $match: { $jsonSchema: { required: ["n"] } } }, { $count: "n" }], cursor: {} }
docs
  { n: 5 }

# What is no schema
when { find: "things", filter: { $jsonSchema: 1 } }
fails TypeMismatch
when { find: "things", filter: { $jsonSchema: { nothing: 1 } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { $ref: "x" } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { type: "integer" } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { type: "object", bsonType: "object" } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { bsonType: "whatever" } } }
fails BadValue
when { find: "things", filter: { $jsonSchema: { required: [] } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { required: ["a", "a"] } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { required: "a" } } }
fails TypeMismatch
when { find: "things", filter: { $jsonSchema: { properties: { a: 1 } } } }
fails TypeMismatch
when { find: "things", filter: { $jsonSchema: { minLength: -1 } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { multipleOf: 0 } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { exclusiveMinimum: true } } }
fails FailedToParse
when { find: "things", filter: { $jsonSchema: { enum: [1, 1.0] } } }
fails FailedToParse
differs Stricter checks
when { find: "things", filter: { $jsonSchema: { pattern: "(" } } }
fails Location51091
when { find: "things", filter: { a: { $jsonSchema: {} } } }
fails BadValue
