# Members and routers accept the same legacy spellings of commands.
covers dropIndexes
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1" }] }
then { ok: 1.0 }
when { deleteIndexes: "things", index: "a_1" }
then { ok: 1.0 }
when { createIndexes: "things", indexes: [{ key: { b: 1 }, name: "a_1" }] }
then { ok: 1.0 }
when { collstats: "things" }
then { ok: 1.0 }
when { dbstats: 1 }
then { ok: 1.0 }
