covers $bottom $bottomN $firstN $lastN $maxN $median $minN $percentile $top $topN
# Accumulators that keep a few. Null and missing are passed over by some, and are null to the others.
given things
  { _id: 1, k: "a", n: 2 }
  { _id: 2, k: "a", n: 4 }
  { _id: 3, k: "a", n: "text" }
  { _id: 4, k: "b", n: null }
  { _id: 5, k: "b" }
  { _id: 6, k: "c", n: [1, 2] }

when { aggregate: "things", pipeline: [{ $group: { _id: "$k", top: { $top: { sortBy: { _id: -1 }, output: "$n" } }, bottom: { $bottom: { sortBy: { _id: -1 }, output: "$_id" } }, two: { $topN: { n: 2, sortBy: { _id: 1 }, output: "$n" } }, last: { $bottomN: { n: 2, sortBy: { _id: 1 }, output: "$_id" } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", top: "text", bottom: 1, two: [2, 4], last: [2, 3] }
  { _id: "b", top: null, bottom: 4, two: [null, null], last: [4, 5] }
  { _id: "c", top: [1, 2], bottom: 6, two: [[1, 2]], last: [6] }
when { aggregate: "things", pipeline: [{ $sort: { _id: 1 } }, { $group: { _id: "$k", f: { $firstN: { input: "$n", n: 2 } }, l: { $lastN: { input: "$_id", n: 2 } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", f: [2, 4], l: [2, 3] }
  { _id: "b", f: [null, null], l: [4, 5] }
  { _id: "c", f: [[1, 2]], l: [6] }
differs Lenient aggregation arguments
when { aggregate: "things", pipeline: [{ $group: { _id: "$k", max: { $maxN: { input: "$n", n: 2 } }, min: { $minN: { input: "$n", n: { $cond: [{ $eq: ["$_id", "a"] }, 1, 5] } } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", max: ["text", 4], min: [2] }
  { _id: "b", max: [], min: [] }
  { _id: "c", max: [[1, 2]], min: [[1, 2]] }
when { aggregate: "things", pipeline: [{ $group: { _id: "$k", m: { $median: { input: "$n", method: "approximate" } }, p: { $percentile: { input: "$n", p: [0.5, 0.9], method: "approximate" } } } }, { $sort: { _id: 1 } }], cursor: {} }
docs
  { _id: "a", m: 2.0, p: [2.0, 4.0] }
  { _id: "b", m: null, p: [null, null] }
  { _id: "c", m: null, p: [null, null] }

when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $firstN: { input: "$n", n: 0 } } } }], cursor: {} }
fails Location7548606
when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $firstN: { input: "$n" } } } }], cursor: {} }
fails Location5787906
when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $top: { output: "$n" } } } }], cursor: {} }
fails Location5788005
when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $percentile: { input: "$n", p: [1.5], method: "approximate" } } } }], cursor: {} }
fails Location7750303
