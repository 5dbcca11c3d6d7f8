covers $inc $mul $min $max $bit
given things
  { _id: 1, n: 5 }
  { _id: 2 }
  { _id: 3, n: "five" }
  { _id: 4, n: null }

when { update: "things", updates: [{ q: { _id: { $in: [1, 2] } }, u: { $inc: { n: 2 } }, multi: true }] }
then { n: 2, nModified: 2 }
when { find: "things", filter: { _id: { $lte: 2 } }, sort: { _id: 1 } }
docs
  { _id: 1, n: 7 }
  { _id: 2, n: 2 }

when { update: "things", updates: [{ q: { _id: { $in: [1, 2] } }, u: { $mul: { n: 1.5, m: 3 } }, multi: true }] }
then { n: 2, nModified: 2 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, n: 10.5, m: 0 }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $min: { n: 3, p: 1 }, $max: { m: 4 } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, n: 3, m: 4, p: 1 }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $bit: { n: { or: 4 } } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 }, projection: { n: 1 } }
docs
  { _id: 1, n: 7 }

when { update: "things", updates: [{ q: { _id: 3 }, u: { $inc: { n: 1 } } }] }
fails TypeMismatch
when { update: "things", updates: [{ q: { _id: 4 }, u: { $inc: { n: 1 } } }] }
fails TypeMismatch
when { update: "things", updates: [{ q: { _id: 1 }, u: { $inc: { n: "1" } } }] }
fails TypeMismatch
when { update: "things", updates: [{ q: { _id: 1 }, u: { $mul: { n: null } } }] }
fails TypeMismatch
