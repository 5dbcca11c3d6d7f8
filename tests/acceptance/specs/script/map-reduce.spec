covers mapReduce
given things
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
  { _id: 2, k: "b", n: 2, tags: ["x"] }
  { _id: 3, k: "a", n: 3, o: { p: 1 } }
  { _id: 4, k: "B", n: NumberLong("4") }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: { n: { $gt: 1 } } }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 3.0 }, { _id: "b", value: 2.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: { $where: "this.n == 1" } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: { $expr: { $function: { body: "function(n) { return n == 1; }", args: ["$n"], lang: "js" } } } }
then { results: [{ _id: "a", value: 1.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: null, sort: null, limit: null, finalize: null, scope: null }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, sort: { n: -1 }, limit: 2 }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 3.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, limit: 0 }
fails Location15958
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, limit: -1 }
fails Location15958
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, limit: "a" }
fails TypeMismatch
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, sort: {} }
fails Location15976
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, sort: 1 }
fails TypeMismatch
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: 1 }
fails TypeMismatch
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, scope: 1 }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, finalize: 1 }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, finalize: "" }
fails JSInterpreterFailure
when { mapReduce: "things", map: 1, reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails BadValue
when { mapReduce: "things", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails IDLFailedToParse
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", out: { inline: 1 } }
fails IDLFailedToParse
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }" }
fails IDLFailedToParse
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, x: 1 }
fails IDLUnknownField
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, jsMode: true, verbose: true }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, verbose: "a" }
fails TypeMismatch
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, hint: { _id: 1 } }
fails IDLUnknownField
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, allowDiskUse: true }
fails IDLUnknownField
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, let: {} }
fails IDLUnknownField
when { mapReduce: "nothing", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, collation: { locale: "en", strength: 2 }, sort: { _id: 1 } }
then { results: [{ _id: "a", value: 4.0 }, { _id: "b", value: 6.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, finalize: "function(k, v) { return { k: k, v: v }; }" }
then { results: [{ _id: "B", value: { k: "B", v: NumberLong("4") } }, { _id: "a", value: { k: "a", v: 4.0 } }, { _id: "b", value: { k: "b", v: 2.0 } }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, finalize: "function() {}" }
then { results: [{ _id: "B", value: null }, { _id: "a", value: null }, { _id: "b", value: null }] }
when { mapReduce: "things", map: "function() { emit(this.k, g(this.n * f)); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, scope: { f: 10, g: { $code: "function(x) { return x + 1; }" } }, finalize: "function(k, v) { return v + f; }" }
then { results: [{ _id: "B", value: 51.0 }, { _id: "a", value: 52.0 }, { _id: "b", value: 31.0 }] }
when { mapReduce: "things", map: { $code: "function() { emit(f, 1); }", $scope: { f: 1 } }, reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails BadValue
when { mapReduce: "things", map: { $code: "function() { emit(this.k, this.n); }" }, reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
when { mapReduce: "things", map: "emit(1, 1)", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: 1.0, value: 4.0 }] }
when { mapReduce: "things", map: "emit(1, 1); emit(2, 1);", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: 1.0, value: 4.0 }, { _id: 2.0, value: 4.0 }] }
when { mapReduce: "things", map: "function() {", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails JSInterpreterFailure
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "x y", out: { inline: 1 } }
fails JSInterpreterFailure
when { mapReduce: "things", map: "function() {}", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [] }
when { mapReduce: "things", map: "function() { emit(1); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails Location31220
when { mapReduce: "things", map: "function() { emit(1, 2, 3); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
fails Location31220
when { mapReduce: "things", map: "function() { emit(this._id, this.gone); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: 1.0, value: null }, { _id: 2.0, value: null }, { _id: 3.0, value: null }, { _id: 4.0, value: null }] }
when { mapReduce: "things", map: "function() { emit([1], 1); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: [1.0], value: 4.0 }] }
when { mapReduce: "things", map: "function() { emit({ a: this.k }, 1); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: { a: "B" }, value: 1.0 }, { _id: { a: "a" }, value: 2.0 }, { _id: { a: "b" }, value: 1.0 }] }
when { mapReduce: "things", map: "function() { emit(this._id, this); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: 1.0, value: { _id: 1, k: "a", n: 1, tags: ["x", "y"] } }, { _id: 2.0, value: { _id: 2, k: "b", n: 2, tags: ["x"] } }, { _id: 3.0, value: { _id: 3, k: "a", n: 3, o: { p: 1 } } }, { _id: 4.0, value: { _id: 4, k: "B", n: NumberLong("4") } }] }
when { mapReduce: "things", map: "function() { this.n = 0; emit(1, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: 1.0, value: 0.0 }] }
when { mapReduce: "things", map: "function() { var o = { a: 1 }; emit(this._id, o); o.a = 2; }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: { _id: 1 } }
then { results: [{ _id: 1.0, value: { a: 1.0 } }] }
when { mapReduce: "things", map: "function() { (this.tags || []).forEach(t => emit(t, 1)); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: "x", value: 2.0 }, { _id: "y", value: 1.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return 7; }", out: { inline: 1 } }
then { results: [{ _id: "B", value: 7.0 }, { _id: "a", value: 7.0 }, { _id: "b", value: 7.0 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return v; }", out: { inline: 1 }, query: { k: "a" }, sort: { _id: 1 } }
then { results: [{ _id: "a", value: [3.0, 1.0] }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function() {}", out: { inline: 1 } }
then { results: [{ _id: "B", value: null }, { _id: "a", value: null }, { _id: "b", value: null }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function() { throw new Error(\"a\"); }", out: { inline: 1 } }
fails JSInterpreterFailure
when { mapReduce: "things", map: "function() { emit(1, typeof obj + arguments.length); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, query: { _id: 1 } }
then { results: [{ _id: 1.0, value: "undefined0" }] }
differs Where scripts run
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, readConcern: { level: "majority" } }
then { results: [{ _id: "B", value: 4 }, { _id: "a", value: 4 }, { _id: "b", value: 2 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, readConcern: { level: "snapshot" } }
fails InvalidOptions
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, readConcern: { level: "available" } }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
differs Where scripts run
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, writeConcern: { w: 1 } }
then { results: [{ _id: "B", value: 4 }, { _id: "a", value: 4 }, { _id: "b", value: 2 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 }, apiVersion: "1", apiStrict: true }
fails APIStrictError
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: 1 }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: {} }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 0 } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: true } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: "a" } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1, db: "x" } }
fails InvalidOptions
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { x: "y" } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "" }
fails InvalidNamespace
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: 1 } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "a", merge: "b" } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "a", x: 1 } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "a", db: 1 } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "a", nonAtomic: true } }
then { result: "a" }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "a", nonAtomic: false } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "a", nonAtomic: true } }
then { result: "a" }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "a", sharded: false } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "a", sharded: true } }
fails InvalidOptions
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "a", sharded: true } }
fails InvalidOptions
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { normal: "a" } }
fails BadValue
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "a", db: "admin" } }
fails CommandNotSupported
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "system.x" }
fails Location17385
when { delete: "out", deletes: [{ q: {}, limit: 0 }] }
then { ok: 1 }
when { insert: "out", documents: [{ _id: "a", value: 100, extra: 1 }, { _id: "z", value: 1 }] }
then { ok: 1 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "out" }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
  { _id: "B", value: NumberLong("4") }
  { _id: "a", value: 4.0 }
  { _id: "b", value: 2.0 }
when { delete: "out", deletes: [{ q: {}, limit: 0 }] }
then { ok: 1 }
when { insert: "out", documents: [{ _id: "a", value: 100, extra: 1 }, { _id: "z", value: 1 }] }
then { ok: 1 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { replace: "out" } }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
  { _id: "B", value: NumberLong("4") }
  { _id: "a", value: 4.0 }
  { _id: "b", value: 2.0 }
when { delete: "out", deletes: [{ q: {}, limit: 0 }] }
then { ok: 1 }
when { insert: "out", documents: [{ _id: "a", value: 100, extra: 1 }, { _id: "z", value: 1 }] }
then { ok: 1 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "out" } }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
  { _id: "B", value: NumberLong("4") }
  { _id: "a", value: 4.0 }
  { _id: "b", value: 2.0 }
  { _id: "z", value: 1 }
when { delete: "out", deletes: [{ q: {}, limit: 0 }] }
then { ok: 1 }
when { insert: "out", documents: [{ _id: "a", value: 100, extra: 1 }, { _id: "z", value: 1 }] }
then { ok: 1 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { reduce: "out" } }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
  { _id: "B", value: NumberLong("4") }
  { _id: "a", value: 104.0 }
  { _id: "b", value: 2.0 }
  { _id: "z", value: 1 }
when { delete: "out", deletes: [{ q: {}, limit: 0 }] }
then { ok: 1 }
when { insert: "out", documents: [{ _id: "a", value: 100, extra: 1 }, { _id: "b" }] }
then { ok: 1 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return k + tojson(v); }", out: { reduce: "out" }, finalize: "function(k, v) { return \"f\" + v; }", sort: { _id: 1 } }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
  { _id: "B", value: "fB[ NumberLong(4) ]" }
  { _id: "a", value: "fa[ 100, \"fa[ 3, 1 ]\" ]" }
  { _id: "b", value: "fb[ null, \"fb[ 2 ]\" ]" }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "out", query: { n: 99 } }
then { result: "out" }
when { find: "out", sort: { _id: 1 } }
docs
when { mapReduce: "nothing", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "made" }
then { result: "made" }
when { listCollections: 1, filter: { name: "made" }, nameOnly: true }
docs
  { name: "made", type: "collection" }
when { create: "strict", validator: { x: 1 } }
then { ok: 1.0 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "strict" } }
fails DocumentValidationFailure
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "strict" }
fails DocumentValidationFailure
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "strict" }, bypassDocumentValidation: true }
then { result: "strict" }
when { create: "view", viewOn: "things", pipeline: [] }
then { ok: 1.0 }
differs Where scripts run
when { mapReduce: "view", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: "B", value: 4 }, { _id: "a", value: 4 }, { _id: "b", value: 2 }] }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: "view" }
fails CommandNotSupportedOnView
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "view" } }
fails CommandNotSupportedOnView
when { create: "ts", timeseries: { timeField: "t" } }
then { ok: 1.0 }
differs Where scripts run
when { mapReduce: "ts", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [] }
when { mapreduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { inline: 1 } }
then { results: [{ _id: "B", value: NumberLong("4") }, { _id: "a", value: 4.0 }, { _id: "b", value: 2.0 }] }
# On a cluster this collection is sharded.
given spread
  { _id: "a", value: 100 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { merge: "spread" } }
then { result: "spread" }
when { find: "spread", sort: { _id: 1 } }
docs
  { _id: "B", value: 4 }
  { _id: "a", value: 4 }
  { _id: "b", value: 2 }
when { mapReduce: "things", map: "function() { emit(this.k, this.n); }", reduce: "function(k, v) { return Array.sum(v); }", out: { reduce: "spread" } }
then { result: "spread" }
when { find: "spread", sort: { _id: 1 } }
docs
  { _id: "B", value: 8 }
  { _id: "a", value: 8 }
  { _id: "b", value: 4 }
