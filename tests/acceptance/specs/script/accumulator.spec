covers $accumulator
given things
  { _id: 1, k: "a", n: 1, tags: ["x", "y"] }
  { _id: 2, k: "b", n: 2, tags: ["x"] }
  { _id: 3, k: "a", n: 3, o: { p: 1 } }
  { _id: 4, k: "B", n: NumberLong("4") }
groups
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> 10.0
  { $accumulator: { accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544707
  { $accumulator: { init: "function() { return 0; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544708
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544710
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], lang: "js" } } -> fails Location4544709
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }" } } -> 10.0
  { $accumulator: { init: 1, accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544702
  { $accumulator: { init: "function() { return 0; }", accumulate: 1, accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544702
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: 1, merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544712
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: 1, lang: "js" } } -> fails Location4544702
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: 1 } } -> fails Location4544704
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: 1 } } -> fails Location4544702
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: 1 } } -> fails Location4544711
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", x: 1 } } -> fails Location4544706
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "py" } } -> fails Location4544705
  { $accumulator: { init: "$k", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544701
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: null } } -> fails Location4544702
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: "function(s) { return { s: s }; }" } } -> { s: 10.0 }
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: "function(s) {}" } } -> null
  { $accumulator: { init: "function(a) { return a; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: [10] } } -> 20.0
  { $accumulator: { init: "function(a) { return a; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: ["$n"] } } -> 10.0
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: "$tags", merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails Location4544712
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$gone"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> 0.0
  { $accumulator: { init: { $code: "function() { return 1; }" }, accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> 11.0
  { $accumulator: { init: "function() {}", accumulate: "function(s) { return typeof s; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> "string"
  { $accumulator: { init: "function() { return 0; }", accumulate: "function() {}", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> null
  { $accumulator: { init: "function() { return []; }", accumulate: "function(s, n) { s.push(n); return s; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> [1.0, 2.0, 3.0, NumberLong("4")]
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function() {", lang: "js" } } -> 10.0
  { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function() { throw 1; }", lang: "js" } } -> 10.0
  { $accumulator: { init: "function() { return 0; }", accumulate: "function() { throw 1; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> fails UnknownError
  { $accumulator: { init: "function() { return NumberInt(1); }", accumulate: "function(s) { return s; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } -> 1.0
  { $accumulator: { init: "function() { return new Set(); }", accumulate: "function(s, n) { return s.add(n); }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: "function(s) { return s.size; }" } } -> fails JSInterpreterFailure
  { $accumulator: { init: "function() { return 0; }", accumulate: "function() { return new Set(); }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", finalize: "function(s) { return s instanceof Set; }" } } -> false
  { $accumulator: 1 } -> fails Location4544703
  { $accumulator: [{ init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" }] } -> fails Location40237
when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: { k: "$k" }, v: { $accumulator: { init: "function(a) { return a + \":\"; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: ["$k"] } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: { k: "B" }, v: "B:4" }
  { _id: { k: "a" }, v: "a:13" }
  { _id: { k: "b" }, v: "b:2" }
when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: "$k", v: { $accumulator: { init: "function(a) { return a + \":\"; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: ["$k"] } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "B", v: "null:4" }
  { _id: "a", v: "null:13" }
  { _id: "b", v: "null:2" }
when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: "$k", v: { $accumulator: { init: "function(a) { return a + \":\"; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: ["$_id"] } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "B", v: "null:4" }
  { _id: "a", v: "null:13" }
  { _id: "b", v: "null:2" }
when { aggregate: "things", pipeline: [{ $bucket: { groupBy: "$n", boundaries: [0, 3, 9], output: { v: { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } } } }], cursor: {} }
docs
  { _id: 0, v: 3.0 }
  { _id: 3, v: 7.0 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$n", buckets: 2, output: { v: { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } } } }], cursor: {} }
docs
  { _id: { min: 1, max: 3 }, v: 3.0 }
  { _id: { min: 3, max: NumberLong("4") }, v: 7.0 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$n", buckets: 2, output: { v: { $accumulator: { init: "function(a) { return a + \":\"; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js", initArgs: ["$k"] } } } } }], cursor: {} }
fails Location4544714
when { aggregate: "things", pipeline: [{ $setWindowFields: { output: { v: { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } } } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $project: { v: { $accumulator: { init: "function() { return 0; }", accumulate: "function(s, n) { return s + n; }", accumulateArgs: ["$n"], merge: "function(a, b) { return a + b; }", lang: "js" } } } }], cursor: {} }
fails Location31325
# Shards accumulate, and the router merges.
pipelines
  [{ $group: { _id: null, v: { $accumulator: { init: "function() { return { n: 0, sum: 0 }; }", accumulate: "function(s, n) { return { n: s.n + 1, sum: s.sum + n }; }", accumulateArgs: ["$n"], merge: "function(a, b) { return { n: a.n + b.n, sum: a.sum + b.sum }; }", finalize: "function(s) { return s.sum / s.n; }" } } } }] -> [{ _id: null, v: 2.5 }]
