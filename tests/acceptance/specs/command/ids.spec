covers insert
shapes node
# Where _id is the shard key the key's own rules speak first.
given things
when { insert: "things", documents: [{ _id: [1] }] }
fails InvalidIdField
when { insert: "things", documents: [{ _id: { "$regularExpression": { pattern: "a", options: "" } } }] }
fails InvalidIdField
when { insert: "things", documents: [{ _id: { "$undefined": true } }] }
fails InvalidIdField
when { insert: "things", documents: [{ _id: { $a: 1 } }] }
fails DollarPrefixedFieldName
when { insert: "things", documents: [{ _id: null }, { _id: { a: 1 } }] }
then { n: 2 }
