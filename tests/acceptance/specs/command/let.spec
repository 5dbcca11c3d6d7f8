covers find aggregate update delete findAndModify
# Variables that a command brings.
given things
  { _id: 1, n: 1 }
  { _id: 2, n: 5 }
  { _id: 3 }

when { find: "things", filter: { $expr: { $gt: ["$n", "$$least"] } }, projection: { more: { $add: ["$n", "$$least"] } }, let: { least: { $add: [1, 1] } } }
docs
  { _id: 2, more: 7 }
when { find: "things", filter: { $expr: { $eq: ["$_id", "$$o.x"] } }, projection: { _id: 1 }, let: { o: { x: 3, y: 4 } } }
docs
  { _id: 3 }
when { aggregate: "things", pipeline: [{ $match: { $expr: { $eq: ["$n", "$$five"] } } }, { $project: { l: { $map: { input: [1], as: "five", in: "$$five" } }, five: "$$five" } }], let: { five: 5 }, cursor: {} }
docs
  { _id: 2, l: [1], five: 5 }
when { aggregate: "things", pipeline: [{ $group: { _id: "$$k", c: { $sum: "$$one" } } }], let: { k: "$$REMOVE", one: 1 }, cursor: {} }
docs
  { _id: null, c: 3 }
when { find: "things", filter: { $expr: "$$none" }, let: { some: 1 } }
fails Location17276
when { find: "things", let: { BAD: 1 } }
fails FailedToParse

when { update: "things", updates: [{ q: { $expr: { $eq: ["$_id", "$$id"] } }, u: [{ $set: { v: "$$v" } }], multi: true }], let: { id: 1, v: "new" } }
then { n: 1, nModified: 1 }
when { findAndModify: "things", query: { $expr: { $eq: ["$_id", "$$id"] } }, update: { $inc: { n: 1 } }, new: true, fields: { n: 1, id: "$$id" }, let: { id: 2 } }
then { value: { _id: 2, n: 6, id: 2 } }
when { delete: "things", deletes: [{ q: { $expr: { $eq: ["$_id", "$$id"] } }, limit: 1 }], let: { id: 3 } }
then { n: 1 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, n: 1, v: "new" }
  { _id: 2, n: 6 }
when { update: "things", updates: [{ q: { $expr: "$$none" }, u: { $set: { v: 1 } }, multi: true }] }
fails Location17276
