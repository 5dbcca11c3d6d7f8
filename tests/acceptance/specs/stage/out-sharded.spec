# What is on several shards is merged into, not replaced; on one member it is a collection like others.
covers $out
given target
  { _id: 1 }
given things
  { _id: 2 }
when { aggregate: "things", pipeline: [{ $merge: "target" }], cursor: {} }
docs
when { count: "target" }
then { n: 2 }
