# What looks after a member: files written anew, and one number for all documents.
shapes node
given things
  { _id: 1, a: 1 }
  { _id: 2, a: "x" }
when { compact: "things" }
then { ok: 1 }
when { compact: "things", dryRun: true }
then { ok: 1 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, a: 1 }
  { _id: 2, a: "x" }
when { compact: "missing" }
fails NamespaceNotFound
when { dbHash: 1, collections: ["things"] }
then { capped: [], collections: { things: "ed7b6ebe0b0c314f158f050bd8af4226" }, ok: 1 }
when { dbHash: 1, collections: 1 }
fails BadValue
when { mapReduce: "things", map: "x", reduce: "y", out: { inline: 1 } }
fails CommandNotFound
when { find: "things", filter: { $where: "this.a == 1" } }
fails BadValue
when { aggregate: "things", pipeline: [{ $project: { x: { $function: { body: "x", args: [], lang: "js" } } } }], cursor: {} }
fails InvalidPipelineOperator
when { aggregate: "things", pipeline: [{ $group: { _id: null, x: { $accumulator: {} } } }], cursor: {} }
fails Location15952
