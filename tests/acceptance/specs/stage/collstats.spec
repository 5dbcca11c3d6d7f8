covers $collStats
shapes node
given things
  { _id: 1 }
when { aggregate: "things", pipeline: [{ $collStats: { count: {} } }, { $project: { count: 1, ns: 1 } }], cursor: {} }
docs
  { ns: "spec_stage_collstats.things", count: 1 }
when { aggregate: "things", pipeline: [{ $match: {} }, { $collStats: {} }], cursor: {} }
fails Location40602
