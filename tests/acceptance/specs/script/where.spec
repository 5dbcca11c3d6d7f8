covers $where
# The forms of $where, and the places that allow it and $function.
given things
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
  { _id: 2, k: "b", n: 2, tags: ["x"] }
  { _id: 3, k: "a", n: 3, o: { p: 1 } }
  { _id: 4, k: "B", n: NumberLong("4") }
finds
  { $where: "this.n > 1" } -> [2, 3, 4]
  { $where: "obj.n == 1" } -> [1]
  { $where: "this.n == 4" } -> [4]
  { $where: "return this.n == 1" } -> [1]
  { $where: "this.n == 1;" } -> [1]
  { $where: "var a = 1; return this.n == a" } -> [1]
  { $where: "var a = 1; this.n == a" } -> [1]
  { $where: "this.n == 1\n" } -> [1]
  { $where: "this.k == \"return\"" } -> []
  { $where: "this.k != \"a return b\"" } -> [1, 2, 3, 4]
  { $where: "this.returned == null" } -> [1, 2, 3, 4]
  { $where: "function() { return this.n == 2; }" } -> [2]
  { $where: "function f() { return obj.n == 2; };" } -> [2]
  { $where: " function () { return this.n == 2 }" } -> [2]
  { $where: "function(d) { return d === undefined; }" } -> [1, 2, 3, 4]
  { $where: "() => obj.n == 2" } -> [1, 2, 3, 4]
  { $where: "// c\nthis.n == 2" } -> [2]
  differs Where scripts run
  { $where: "this.n == 2 // c" } -> [2]
  { $where: "if (this.n == 2) return true;" } -> [2]
  { $where: "this.o.p == 1" } -> fails JSInterpreterFailure
  { $where: "this.o" } -> [3]
  { $where: "this.tags && this.tags.length" } -> [1, 2]
  { $where: "\"a\"" } -> [1, 2, 3, 4]
  { $where: "\"\"" } -> []
  { $where: "NumberLong(0)" } -> [1, 2, 3, 4]
  { $where: "NaN" } -> []
  { $where: "[]" } -> [1, 2, 3, 4]
  { $where: "" } -> fails BadValue
  { $where: "this.n ==" } -> fails JSInterpreterFailure
  { $where: "\"tags\" in this" } -> [1, 2]
  { $where: "this.hasOwnProperty(\"o\")" } -> [3]
  { $where: "Object.keys(this).length == 3" } -> [4]
  { $where: "(this.n = 9) && this.n == 9" } -> [1, 2, 3, 4]
  { $where: "delete this.n" } -> [1, 2, 3, 4]
  { $where: "fullObject" } -> [1, 2, 3, 4]
  { $where: "function() { for (var f in this) if (f == \"o\") return true; }" } -> [3]
  { $where: "this.n == 1; this.n == 2" } -> [2]
  { $where: "var x = this.n\n - 1" } -> []
  { $where: "var x = this.n\n + 1\nx == 2" } -> [1]
  { $where: "var x = 1; this.n\n- 1 == 0" } -> [1]
  { $where: "var x\n-this.n == -1" } -> [1]
  { $where: "if (false) {} (this.n == 1)" } -> [1]
  { $where: "var t = [[0, 1]]; t[0]\n[1] == this.n" } -> [1]
  { $where: "var x = 1; // a; b\nthis.n == x" } -> [1]
  { $where: "var x = 1; /* ; */ this.k != \"http://a;b\" && this.n == x" } -> [1]
  { $where: "var x = 1; { x }" } -> []
  { $where: "function g(d) { return d.n == 1; }; g(this)" } -> [1]
  differs Where scripts run
  { $where: "this.n == 2; // c" } -> [2]
  differs Where scripts run
  { $where: "var x = 2; this.n == x // a; b" } -> [2]
  { $where: "/(a)|(b)/.test(this.k) && RegExp.$1 === \"\" && RegExp.$2 == \"b\"" } -> [2]
  { $where: "\"x1-2y\".match(/(\\d)-(\\d)/) && NumberLong(RegExp.$1) + NumberLong(RegExp.$2) == this.n" } -> [3]
  { $where: "(\"<\" + this.k + \">\").replace(/(b)/g, \"\"); RegExp.leftContext + RegExp.lastMatch + RegExp.lastParen + RegExp.rightContext == \"<bb>\" && this.n < 3" } -> [2]
  { $where: "functional = 1" } -> [1, 2, 3, 4]
  { $where: { $code: "this.n == 1" } } -> [1]
  { $where: { $code: "this.n == k", $scope: { k: 1 } } } -> fails Location4649201
  { $where: 1 } -> fails BadValue
  { $where: null } -> fails BadValue
  { $where: { a: 1 } } -> fails BadValue
  { o: { $exists: true }, $where: "this.o.p == 1" } -> [3]
  { $where: "this.o.p == 1", o: { $exists: true } } -> [3]
  { $or: [{ $where: "this.n == 1" }, { n: 2 }] } -> [1, 2]
  { $nor: [{ $where: "this.n == 1" }] } -> [2, 3, 4]
  { n: { $where: "true" } } -> fails BadValue
  { tags: { $elemMatch: { $where: "true" } } } -> fails BadValue
  { n: { $not: { $where: "true" } } } -> fails BadValue
  { n: 99, $where: "this.n ==" } -> fails JSInterpreterFailure
  { $expr: { $function: { body: "function(n) { return n > 2; }", args: ["$n"], lang: "js" } } } -> [3, 4]
when { create: "view", viewOn: "things", pipeline: [] }
then { ok: 1.0 }
when { count: "things", query: { $where: "this.n == 1" } }
then { n: 1 }
when { distinct: "things", key: "k", query: { $where: "this.n == 1" } }
then { values: ["a"] }
when { find: "nothing", filter: { $where: "this.n == 1" } }
docs
when { find: "view", filter: { $where: "this.n == 1" } }
fails BadValue
when { count: "view", query: { $where: "this.n == 1" } }
fails BadValue
when { aggregate: "things", pipeline: [{ $match: { $where: "this.n == 1" } }], cursor: {} }
fails BadValue
when { aggregate: "things", pipeline: [{ $match: { $or: [{ $where: "this.n == 1" }, { n: 9 }] } }], cursor: {} }
fails BadValue
when { aggregate: "things", pipeline: [{ $limit: 1 }, { $graphLookup: { from: "things", startWith: 1, connectFromField: "n", connectToField: "n", as: "r", restrictSearchWithMatch: { $where: "this.n == 1" } } }, { $count: "n" }], cursor: {} }
fails BadValue
when { update: "things", updates: [{ q: { $where: "this.n == 1" }, u: { $set: { n: 1 } }, multi: true }] }
then { n: 1, nModified: 0 }
when { findAndModify: "things", query: { $where: "this.n == 1" }, update: { $set: { n: 1 } } }
then { lastErrorObject: { n: 1, updatedExisting: true }, value: { _id: 1, k: "a", n: 1, tags: ["x", "y"] } }
when { delete: "things", deletes: [{ q: { $where: "this.n == 1", n: 9 }, limit: 0 }] }
then { n: 0 }
when { update: "up", updates: [{ q: { _id: 1, $where: "this.n == 1" }, u: { $set: { n: 1 } }, upsert: true }] }
then { n: 1, upserted: [{ index: 0, _id: 1 }], nModified: 0 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pull: { tags: { $where: "this.n == 1" } } } }] }
fails BadValue
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { "tags.$[t]": 1 } }, arrayFilters: [{ t: 1, $where: "this.n == 1" }] }] }
fails BadValue
when { find: "things", projection: { tags: { $elemMatch: { $where: "this.n == 1" } } } }
fails BadValue
when { create: "validated", validator: { $where: "this.n == 1" } }
fails BadValue
when { collMod: "things", validator: { $where: "this.n == 1" } }
fails BadValue
when { createIndexes: "things", indexes: [{ key: { n: 1 }, name: "n", partialFilterExpression: { $where: "this.n == 1" } }] }
fails BadValue
when { create: "vwhere", viewOn: "things", pipeline: [{ $match: { $where: "this.n == 1" } }] }
fails BadValue
when { find: "vwhere" }
docs
when { aggregate: "things", pipeline: [{ $changeStream: {} }, { $match: { $where: "this.n == 1" } }], cursor: {} }
fails BadValue
when { listCollections: 1, filter: { $where: "this.n == 1" } }
fails BadValue
when { profile: 0, filter: { $where: "this.n == 1" } }
fails BadValue
when { find: "things", filter: { $where: "this.n == 1" }, apiVersion: "1", apiStrict: true }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { count: "things", query: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
then { n: 1 }
when { distinct: "things", key: "k", query: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
then { values: ["a"] }
when { find: "nothing", filter: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
docs
when { find: "view", filter: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { count: "view", query: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
then { n: 1, ok: 1 }
when { aggregate: "things", pipeline: [{ $match: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }], cursor: {} }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { aggregate: "things", pipeline: [{ $match: { $or: [{ $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } }, { n: 9 }] } }], cursor: {} }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { aggregate: "things", pipeline: [{ $limit: 1 }, { $graphLookup: { from: "things", startWith: 1, connectFromField: "n", connectToField: "n", as: "r", restrictSearchWithMatch: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } } }, { $count: "n" }], cursor: {} }
docs
  { n: 1 }
when { update: "things", updates: [{ q: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } }, u: { $set: { n: 1 } }, multi: true }] }
then { n: 1, nModified: 0 }
when { findAndModify: "things", query: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } }, update: { $set: { n: 1 } } }
then { lastErrorObject: { n: 1, updatedExisting: true }, value: { _id: 1, k: "a", n: 1, tags: ["x", "y"] } }
when { delete: "things", deletes: [{ q: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } }, n: 9 }, limit: 0 }] }
then { n: 0 }
when { update: "things", updates: [{ q: { _id: 1 }, u: { $pull: { tags: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } } } }] }
fails QueryFeatureNotAllowed
when { update: "things", updates: [{ q: { _id: 1 }, u: { $set: { "tags.$[t]": 1 } }, arrayFilters: [{ t: 1, $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } }] }] }
fails QueryFeatureNotAllowed
when { find: "things", projection: { tags: { $elemMatch: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } } } }
fails BadValue
when { create: "validated", validator: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
fails Location4660800
when { collMod: "things", validator: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
fails Location4660800
when { createIndexes: "things", indexes: [{ key: { n: 1 }, name: "n", partialFilterExpression: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }] }
fails QueryFeatureNotAllowed
when { create: "vexpr", viewOn: "things", pipeline: [{ $match: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }] }
then { ok: 1.0 }
when { find: "vexpr" }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { listCollections: 1, filter: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
docs
differs Where scripts run
when { profile: 0, filter: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
fails QueryFeatureNotAllowed
when { find: "things", filter: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } }, apiVersion: "1", apiStrict: true }
docs
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
when { find: "nothing", filter: { $where: "this.n ==" } }
fails JSInterpreterFailure
when { aggregate: "nothing", pipeline: [{ $project: { v: { $function: { body: "function() {", args: [], lang: "js" } } } }], cursor: {} }
docs
when { find: "things", filter: { _id: 1 }, projection: { v: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
docs
  { _id: 1, v: true }
when { find: "things", filter: { $expr: { $eq: ["$n", "$$v"] } }, let: { v: { $function: { body: "function() { return 2; }", args: [], lang: "js" } } } }
docs
  { _id: 2, k: "b", n: 2, tags: ["x"] }
when { findAndModify: "things", query: { _id: 1 }, update: [{ $set: { v: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }], new: true }
then { lastErrorObject: { n: 1, updatedExisting: true }, value: { _id: 1, k: "a", n: 1, tags: ["x", "y"], v: true } }
when { create: "ts", timeseries: { timeField: "t" } }
then { ok: 1.0 }
differs Where scripts run
when { find: "ts", filter: { $where: "this.n == 1" } }
docs
