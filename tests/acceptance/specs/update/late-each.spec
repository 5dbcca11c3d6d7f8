# $each is a modifier of $addToSet only as the first field. Options of the simple collation have no effect.
given sets
  { _id: 1, a: [] }
when { update: "sets", updates: [{ q: { _id: 1 }, u: { $addToSet: { a: { x: 1, $each: [1] } } }, collation: { locale: "simple", strength: 1 } }] }
then { nModified: 1 }
when { find: "sets" }
docs
  { _id: 1, a: [{ x: 1, $each: [1] }] }
