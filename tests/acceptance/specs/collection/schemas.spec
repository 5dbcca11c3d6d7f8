# What a document that breaks a schema is told.
covers $jsonSchema collMod
given students
when { collMod: "students", validator: { $jsonSchema: { bsonType: "object", title: "Student", required: ["name", "year"],
    properties: { name: { bsonType: "string", description: "must be a string" }, year: { bsonType: "int", minimum: 2017, maximum: 3017 },
      marks: { bsonType: "array", items: { bsonType: "object", required: ["of"], properties: { of: { enum: ["art", "law"] } }, additionalProperties: false } } } } } }
then { ok: 1 }
when { insert: "students", documents: [{ _id: 1, name: "Alice", year: 2019, marks: [{ of: "art" }] }] }
then { n: 1 }
differs Validators (errInfo)
when { insert: "students", documents: [{ _id: 2, name: 5 }] }
then
  { n: 0, writeErrors: [{ index: 0, code: 121, errInfo: { failingDocumentId: 2, details: { operatorName: "$jsonSchema", title: "Student",
    schemaRulesNotSatisfied: [
      { operatorName: "required", specifiedAs: { required: ["name", "year"] }, missingProperties: ["year"] },
      { operatorName: "properties", propertiesNotSatisfied: [{ propertyName: "name", description: "must be a string", details: [
        { operatorName: "bsonType", specifiedAs: { bsonType: "string" }, reason: "type did not match", consideredValue: 5, consideredType: "int" }] }] }
    ] } }, errmsg: "Document failed validation" }] }
differs Validators (errInfo)
when { insert: "students", documents: [{ _id: 2, name: "Bob", year: 2000, marks: [{ of: "art" }, { of: "sun", x: 1 }] }] }
then
  { n: 0, writeErrors: [{ index: 0, code: 121, errInfo: { failingDocumentId: 2, details: { operatorName: "$jsonSchema", title: "Student",
    schemaRulesNotSatisfied: [
      { operatorName: "properties", propertiesNotSatisfied: [
        { propertyName: "year", details: [
          { operatorName: "minimum", specifiedAs: { minimum: 2017 }, reason: "comparison failed", consideredValue: 2000 }] },
        { propertyName: "marks", details: [
          { operatorName: "items", reason: "At least one item did not match the sub-schema", itemIndex: 1, details: [
            { operatorName: "properties", propertiesNotSatisfied: [{ propertyName: "of", details: [
              { operatorName: "enum", specifiedAs: { enum: ["art", "law"] }, reason: "value was not found in enum", consideredValue: "sun" }] }] },
            { operatorName: "additionalProperties", specifiedAs: { additionalProperties: false }, additionalProperties: ["x"] }] }] }
      ] }
    ] } }, errmsg: "Document failed validation" }] }
when { count: "students" }
then { n: 1 }
