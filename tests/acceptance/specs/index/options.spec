covers createIndexes
shapes node
given things
  { _id: 1, a: 1 }

when { createIndexes: "things", indexes: [{ key: {}, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { _id: -1 }, name: "x" }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { a: 0 }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: "what" }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: true }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: NaN }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "a..b": 1 }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "a.": 1 }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "a.$b": 1 }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "": 1 }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 } }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ name: "x" }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ key: 5, name: "x" }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: 5 }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", what: 1 }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", unique: "yes" }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", v: 3 }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", v: "a" }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { a: 1, b: 1 }, name: "x", expireAfterSeconds: 5 }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", expireAfterSeconds: -1 }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", expireAfterSeconds: "a" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { _id: 1 }, name: "x", expireAfterSeconds: 5 }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ key: { _id: 1 }, name: "_id_", unique: true }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "_id_" }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", partialFilterExpression: { a: { $ne: 1 } } }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", partialFilterExpression: { a: 1 }, sparse: true }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", partialFilterExpression: 5 }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { _id: 1 }, name: "x", partialFilterExpression: { a: 1 } }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ key: { a: "hashed" }, name: "x", unique: true }] }
fails Location16764
when { createIndexes: "things", indexes: [{ key: { a: "hashed", b: "hashed" }, name: "x" }] }
fails Location31303
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "x", unique: true }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "x", sparse: true }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "x", expireAfterSeconds: 5 }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "$**": "hashed" }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { "a.$**": 1 }, name: "x", wildcardProjection: { b: 1 } }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "x", wildcardProjection: {} }] }
fails FailedToParse
when { createIndexes: "things", indexes: [{ key: { "$**": 1 }, name: "x", wildcardProjection: { a: 1, b: 0 } }] }
fails Location31254
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", wildcardProjection: { b: 1 } }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { a: "text", b: 1, c: "text" }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: "2d", b: "2dsphere" }, name: "x" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", collation: { locale: "xx" } }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", collation: {} }] }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", hidden: "a" }] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { _id: 1 }, name: "_id_", hidden: true }] }
fails InvalidIndexSpecificationOption
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "x", weights: { a: 1 } }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: "text" }, name: "x", weights: { a: -1 } }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { a: "text" }, name: "x", default_language: "klingon" }] }
fails CannotCreateIndex
when { createIndexes: "things", indexes: [{ key: { f0: 1, f1: 1, f2: 1, f3: 1, f4: 1, f5: 1, f6: 1, f7: 1, f8: 1, f9: 1, f10: 1, f11: 1, f12: 1, f13: 1, f14: 1, f15: 1, f16: 1, f17: 1, f18: 1, f19: 1, f20: 1, f21: 1, f22: 1, f23: 1, f24: 1, f25: 1, f26: 1, f27: 1, f28: 1, f29: 1, f30: 1, f31: 1, f32: 1 }, name: "x" }] }
fails Location13103
when { createIndexes: "things", indexes: [] }
fails BadValue
when { createIndexes: "things" }
fails IDLFailedToParse
when { createIndexes: "things", indexes: [5] }
fails TypeMismatch
when { createIndexes: "things", indexes: [{ key: { _id: 1 }, name: "other" }] }
then { numIndexesBefore: 1, numIndexesAfter: 1, note: "all indexes already exist" }
when { listIndexes: "things" }
docs
  { v: 2, key: { _id: 1 }, name: "_id_" }
