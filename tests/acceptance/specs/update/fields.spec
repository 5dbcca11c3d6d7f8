covers $set $unset $rename $setOnInsert $currentDate
given things
  { _id: 1, a: 1, sub: { x: 1 } }
  { _id: 2, list: [1, 2] }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { "sub.y": 2, b: null }, $unset: { a: "" } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, sub: { x: 1, y: 2 }, b: null }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { b: null } } }] }
then { n: 1, nModified: 0 }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $rename: { b: "c", nothing: "d" } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 1 } }
docs
  { _id: 1, sub: { x: 1, y: 2 }, c: null }

when { update: "things", updates: [{ q: { _id: 2 }, u: { $set: { "list.3": 9 }, $unset: { "list.0": 1 } } }] }
then { n: 1, nModified: 1 }
when { find: "things", filter: { _id: 2 } }
docs
  { _id: 2, list: [null, 2, null, 9] }

when { update: "things", updates: [{ q: { _id: 9 }, u: { $setOnInsert: { made: true }, $set: { x: 1 } }, upsert: true }] }
then { n: 1, nModified: 0, upserted: [{ index: 0, _id: 9 }] }
when { update: "things", updates: [{ q: { _id: 9 }, u: { $setOnInsert: { made: false } }, upsert: true }] }
then { n: 1, nModified: 0 }
when { find: "things", filter: { _id: 9 } }
docs
  { _id: 9, made: true, x: 1 }

when { update: "things", updates: [{ q: { _id: 9 }, u: { $currentDate: { at: true, ts: { $type: "timestamp" } } } }] }
then { n: 1, nModified: 1 }
when { count: "things", query: { at: { $type: "date" }, ts: { $type: "timestamp" } } }
then { n: 1 }

when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { _id: 2 } } }] }
fails ImmutableField
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { c: 1 }, $unset: { c: 1 } } }] }
fails ConflictingUpdateOperators
when { update: "things", updates: [{ q: { _id: 1 }, u: { $put: { c: 1 } } }] }
fails FailedToParse
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { "c.d": 1 } } }] }
fails PathNotViable
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { c: 1 } }, multi: true, sort: { _id: 1 } }] }
fails FailedToParse
