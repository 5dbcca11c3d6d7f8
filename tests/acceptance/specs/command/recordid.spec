# The number of a document's record, which says in which order documents came.
shapes node
given things
  { _id: "b" }
when { find: "things", showRecordId: true, filter: { $expr: { $gt: [1, 0] } }, projection: { _id: 1 } }
docs
  { _id: "b", $recordId: 1 }
