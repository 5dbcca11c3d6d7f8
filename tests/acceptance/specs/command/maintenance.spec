# What looks after a member: files written anew, and one number for all documents.
shapes node
given things
  { _id: 1, a: 1 }
  { _id: 2, a: "x" }
differs Administrative commands that MongoDB rejects
when { compact: "things" }
then { ok: 1 }
differs Administrative commands that MongoDB rejects
when { compact: "things", dryRun: true }
then { ok: 1 }
when { find: "things", sort: { _id: 1 } }
docs
  { _id: 1, a: 1 }
  { _id: 2, a: "x" }
differs Administrative commands that MongoDB rejects
when { compact: "missing" }
fails NamespaceNotFound
when { dbHash: 1, collections: ["things"] }
then { capped: [], collections: { things: "ed7b6ebe0b0c314f158f050bd8af4226" }, ok: 1 }
differs Options that cannot take effect
when { dbHash: 1, collections: 1 }
fails BadValue
