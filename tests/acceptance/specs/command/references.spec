covers find update aggregate createIndexes $lookup $pull $elemMatch
# The fields of DBRefs, which are what drivers and mappers make of references, are the only ones with a dollar that paths
# lead through.
given things
  { _id: 1, m: { $ref: "makers", $id: 7 }, l: [{ $ref: "makers", $id: 7 }, { $ref: "makers", $id: 8 }] }
  { _id: 2, m: { $ref: "makers", $id: 8 } }

finds
  { "m.$id": 7 } -> [1]
  { m: { $ref: "makers", $id: 8 } } -> [2]
  { l: { $elemMatch: { $id: 8 } } } -> [1]
  { l: { $elemMatch: { $ref: "makers", $id: 9 } } } -> []
  { l: { $elemMatch: { $or: [{ $id: 8 }, { $id: 9 }] } } } -> [1]
  { $id: 1 } -> []
values
  "$m.$id" -> 7
  "$l.$id" -> [7, 8]
  { $map: { input: "$l", as: "r", in: "$$r.$id" } } -> [7, 8]
  "$m.$other" -> fails Location16410
  "$$ROOT.m.$ref" -> "makers"
shows
  { "m.$id": 1, _id: 0 } -> { m: { $id: 7 } }
changes
  { m: { $ref: "makers", $id: 7 } } | { $set: { "m.$id": 8 } } -> { m: { $ref: "makers", $id: 8 } }
  { m: { $ref: "makers", $id: 7, $db: "d" } } | { $unset: { "m.$db": 1 } } -> { m: { $ref: "makers", $id: 7 } }
  { l: [{ $ref: "makers", $id: 7 }, { $ref: "makers", $id: 8 }] } | { $pull: { l: { $id: 7 } } } -> { l: [{ $ref: "makers", $id: 8 }] }
  { l: [{ $ref: "makers", $id: 7 }, { $ref: "makers", $id: 8 }] } | { $pull: { l: { $ref: "makers", $id: 8 } } } -> { l: [{ $ref: "makers", $id: 7 }] }
  { a: 1 } | { $set: { "a.$other": 8 } } -> fails PathNotViable

when { createIndexes: "things", indexes: [{ key: { "m.$id": 1 }, name: "maker" }] }
then { ok: 1 }
when { createIndexes: "things", indexes: [{ key: { "m.$other": 1 }, name: "other" }] }
fails CannotCreateIndex
when { find: "things", filter: { "m.$id": 8 }, hint: "maker", projection: { _id: 1 } }
docs
  { _id: 2 }

given makers
  { _id: 7, name: "M" }
  { _id: 8, name: "N" }
when { aggregate: "things", pipeline: [{ $lookup: { from: "makers", localField: "m.$id", foreignField: "_id", as: "m" } }, { $project: { m: 1 } }], cursor: {} }
docs any order
  { _id: 1, m: [{ _id: 7, name: "M" }] }
  { _id: 2, m: [{ _id: 8, name: "N" }] }
when { aggregate: "makers", pipeline: [{ $lookup: { from: "things", localField: "_id", foreignField: "l.$id", as: "t" } }, { $project: { n: { $size: "$t" } } }], cursor: {} }
docs any order
  { _id: 7, n: 1 }
  { _id: 8, n: 1 }

# A reference can itself be the document that is sorted or projected.
given owners
  { _id: 1, m: { $ref: "makers", $id: 7 }, l: [{ $ref: "makers", $id: 7 }, { $ref: "makers", $id: 8 }] }
values
  { $sortArray: { input: "$l", sortBy: { $id: -1 } } } -> [{ $ref: "makers", $id: 8 }, { $ref: "makers", $id: 7 }]
shows
  { m: { $id: 1 }, _id: 0 } -> { m: { $id: 7 } }
pipelines
  [{ $unwind: "$l" }, { $replaceWith: "$l" }, { $sort: { $id: -1 } }, { $project: { $id: 1 } }] -> [{ $id: 8 }, { $id: 7 }]
  [{ $set: { m: { $id: 1 } } }] -> fails InvalidPipelineOperator
  [{ $sort: { $other: 1 } }] -> fails Location16410
