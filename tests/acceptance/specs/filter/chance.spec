covers $rand $sampleRate
given things
  { _id: 1 }
  { _id: 2 }

when { aggregate: "things", pipeline: [{ $match: { $sampleRate: 1 } }, { $count: "n" }], cursor: {} }
docs
  { n: 2 }
when { find: "things", filter: { $sampleRate: 0 } }
docs
when { find: "things", filter: { $expr: { $lt: [{ $rand: {} }, 0] } } }
docs
when { find: "things", filter: { $sampleRate: 1.5 } }
fails BadValue
when { find: "things", filter: { $sampleRate: null } }
fails BadValue
