covers find insert count aggregate
given things
  { _id: 1, x: 1 }

# What there is not is refused before anything is done.
when { insert: "things", documents: [{ _id: 2 }], writeConcern: { w: -1 } }
fails FailedToParse
when { insert: "things", documents: [{ _id: 2 }], writeConcern: { w: 51 } }
fails FailedToParse
when { insert: "things", documents: [{ _id: 2 }], writeConcern: { w: true } }
fails FailedToParse
when { insert: "things", documents: [{ _id: 2 }], writeConcern: { v: 1 } }
fails IDLUnknownField
when { insert: "things", documents: [{ _id: 2 }], readConcern: { level: "majority" } }
fails InvalidOptions
when { count: "things" }
then { n: 1 }

when { insert: "things", documents: [{ _id: 2 }], writeConcern: { w: "majority", j: true, wtimeout: 5000 } }
then { n: 1 }
when { insert: "things", documents: [{ _id: 3 }], readConcern: { level: "local" } }
then { n: 1 }

when { find: "things", readConcern: { level: "none" } }
fails BadValue
when { find: "things", readConcern: { lvl: "local" } }
fails IDLUnknownField
when { find: "things", readConcern: { level: 1 } }
fails TypeMismatch
when { find: "things", readConcern: { level: "linearizable", afterClusterTime: { $timestamp: { t: 1, i: 1 } } } }
fails InvalidOptions
when { find: "things", readConcern: { level: "majority", atClusterTime: { $timestamp: { t: 1, i: 1 } } } }
fails InvalidOptions
when { count: "things", readConcern: { level: "snapshot" } }
fails InvalidOptions
when { count: "things", readConcern: { level: "majority" } }
then { n: 3 }
when { aggregate: "things", pipeline: [{ $match: { _id: 1 } }], cursor: {}, readConcern: { level: "linearizable" } }
docs
  { _id: 1, x: 1 }

when { aggregate: "things", pipeline: [{ $out: "others" }], cursor: {}, readConcern: { level: "linearizable" } }
fails InvalidOptions
when { aggregate: "things", pipeline: [{ $merge: "others" }], cursor: {}, readConcern: { level: "linearizable" } }
fails InvalidOptions
when { count: "others" }
then { n: 0 }
