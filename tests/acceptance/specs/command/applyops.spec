# Entries of an oplog, done again.
shapes node
given things
  { _id: 1, a: { b: [1, 2, { c: 3 }], d: 4 }, e: 5 }
when admin { applyOps: [{ op: "i", ns: "spec_command_applyops.things", o: { _id: 2, t: { $timestamp: { t: 0, i: 0 } } } }, { op: "n", ns: "", o: { msg: "nothing" } }] }
then { applied: 1, results: [true] }
when admin { applyOps: [{ op: "u", ns: "spec_command_applyops.things", o2: { _id: 1 }, o: { $v: 2, diff: { d: { e: false }, i: { f: 6 }, sa: { u: { d: 5 }, sb: { a: true, l: 3, u0: 9, s2: { u: { c: 4 } } } } } } }] }
then { applied: 1 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, a: { b: [9, 2, { c: 4 }], d: 5 }, f: 6 }
  { _id: 2, t: { $timestamp: { t: 0, i: 0 } } }
when admin { applyOps: [{ op: "u", ns: "spec_command_applyops.things", o2: { _id: 1 }, o: { $v: 2, diff: { sa: { sb: { a: true, l: 1 } } } } }, { op: "u", ns: "spec_command_applyops.things", o2: { _id: 2 }, o: { _id: 2, whole: true } }, { op: "d", ns: "spec_command_applyops.things", o: { _id: 99 } }] }
then { applied: 3 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, a: { b: [9], d: 5 }, f: 6 }
  { _id: 2, whole: true }
when admin { applyOps: [{ op: "c", ns: "spec_command_applyops.$cmd", o: { create: "fresh", idIndex: { v: 2, key: { _id: 1 }, name: "_id_" } }, ui: { $binary: { base64: "AAECAwQFRgeICQoLDA0ODw==", subType: "04" } } }] }
then { applied: 1 }
when { listCollections: 1, filter: { name: "fresh", "info.uuid": { $binary: { base64: "AAECAwQFRgeICQoLDA0ODw==", subType: "04" } } }, nameOnly: false }
then { ok: 1 }
when admin { applyOps: [{ op: "c", ns: "spec_command_applyops.$cmd", o: { renameCollection: "spec_command_applyops.fresh", to: "spec_command_applyops.things", dropTarget: { $binary: { base64: "AAECAwQFBgcICQoLDA0ODw==", subType: "04" } } } }] }
then { applied: 1 }
when { count: "things" }
then { n: 0 }
when admin { applyOps: [{ op: "c", ns: "spec_command_applyops.$cmd", o: { drop: "things" } }] }
then { applied: 1 }
when admin { applyOps: [{ op: "c", ns: "spec_command_applyops.$cmd", o: { shutdown: 1 } }] }
fails BadValue
when admin { applyOps: [{ op: "x", ns: "a.b", o: {} }] }
fails BadValue
# Indexes made anew.
given things
  { _id: 1, a: 1 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a_1", unique: true }] }
then { ok: 1 }
when admin { applyOps: [{ op: "i", ns: "spec_command_applyops.things", o: { _id: 3, a: 3 } }, { op: "i", ns: "spec_command_applyops.things", o: { _id: 2, a: 1 } }, { op: "d", ns: "spec_command_applyops.things", o: { _id: 1 } }] }
then { code: 11000, codeName: "DuplicateKey", applied: 2, results: [true, false] }
differs Administrative commands that MongoDB rejects
when { reIndex: "things" }
then { nIndexesWas: 2, nIndexes: 2, indexes: [{ v: 2, key: { _id: 1 }, name: "_id_" }, { v: 2, key: { a: 1 }, name: "a_1", unique: true }] }
when { find: "things", filter: { a: 1 }, hint: "a_1" }
docs
  { _id: 1, a: 1 }
differs Administrative commands that MongoDB rejects
when { reIndex: "missing" }
fails NamespaceNotFound
