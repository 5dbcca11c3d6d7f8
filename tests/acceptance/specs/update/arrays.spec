covers $push $addToSet $pull $pullAll $pop
given things
  { _id: 1, x: [1, 2] }
  { _id: 2 }
  { _id: 3, x: 5 }

when { update: "things", updates: [{ q: { _id: { $lt: 3 } }, u: { $push: { x: 3 } }, multi: true }] }
then { n: 2, nModified: 2 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $push: { x: { $each: [9, 8], $position: 0, $slice: 4 } } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: { $lt: 3 } }, sort: { _id: 1 } }
docs
  { _id: 1, x: [9, 8, 1, 2] }
  { _id: 2, x: [3] }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $addToSet: { x: { $each: [1, 7.0, 7] } } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $addToSet: { x: 7 } } }] }
then { n: 1, nModified: 0 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pull: { x: { $gte: 8 } } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pullAll: { x: [2, 100] } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, x: [1, 7] }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pop: { x: -1 } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 2 }, u: { $pop: { nothing: 1 } } }] }
then { n: 1, nModified: 0 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, x: [7] }

when { update: "things", updates: [{ q: { _id: 1, x: 7 }, u: { $set: { "x.$": 6 } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $inc: { "x.$[]": 1 } } }] }
then { n: 1, nModified: 1 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { "x.$[e]": 0 } }, arrayFilters: [{ e: 7 }] }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, x: [0] }

when { update: "things", updates: [{ q: { _id: 3 }, u: { $push: { x: 1 } } }] }
fails BadValue
when { update: "things", updates: [{ q: { _id: 3 }, u: { $addToSet: { x: 1 } } }] }
fails BadValue
when { update: "things", updates: [{ q: { _id: 3 }, u: { $pull: { x: 1 } } }] }
fails BadValue
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pop: { x: 5 } } }] }
fails FailedToParse
