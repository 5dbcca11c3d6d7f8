# An index still finds its documents and accepts writes after collMod.
given things
  { _id: 0, h: { a: 1 }, t: "οδός" }
when { createIndexes: "things", indexes: [{ key: { h: "hashed" }, name: "h" }, { key: { t: "text" }, name: "t" }] }
then { ok: 1 }
when { collMod: "things", index: { name: "h", hidden: true } }
then { ok: 1 }
when { collMod: "things", index: { name: "t", hidden: true } }
then { ok: 1 }
when { insert: "things", documents: [{ _id: 1, h: { a: 1 }, t: "οδός" }] }
then { n: 1 }
when { collMod: "things", index: { name: "h", hidden: false } }
then { ok: 1 }
when { collMod: "things", index: { name: "t", hidden: false } }
then { ok: 1 }
when { count: "things", query: { h: { a: 1 } }, hint: "h" }
then { n: 2 }
when { count: "things", query: { $text: { $search: "ΟΔΟΣ" } } }
then { n: 2 }
