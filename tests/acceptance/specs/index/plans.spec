# The plan cache: what won a trial is used again for queries of the same shape, until it is forgotten or indexes change.
covers $planCacheStats
shapes node
given things
  { _id: 1, a: 1, b: 1, c: 1 }
  { _id: 2, a: 1, b: 2, c: 2 }
  { _id: 3, a: 1, b: 2, c: 3 }
  { _id: 4, a: 1, b: 3, c: 4 }
  { _id: 5, a: 2, b: 3, c: 5 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a" }, { key: { b: 1 }, name: "b" }] }
then { ok: 1 }
when { find: "things", filter: { a: 1, b: 1 } }
docs
  { _id: 1, a: 1, b: 1, c: 1 }
differs Plan cache listings
when { aggregate: "things", pipeline: [{ $planCacheStats: {} }, { $project: { query: "$createdFromQuery.query", stage: "$cachedPlan.stage", index: "$cachedPlan.inputStage.indexName", indexFilterSet: 1, isActive: 1 } }], cursor: {} }
docs
  { isActive: true, indexFilterSet: false, query: { $and: [{ a: { $eq: 1 } }, { b: { $eq: 1 } }] }, stage: "FETCH", index: "b" }
# A trial is no use of an index.
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $project: { name: 1, ops: "$accesses.ops" } }, { $sort: { name: 1 } }], cursor: {} }
docs
  { name: "_id_", ops: 0 }
  { name: "a", ops: 0 }
  { name: "b", ops: 1 }
# A shape may be held to some indexes.
when { planCacheSetFilter: "things", query: { a: 5, b: 7 }, indexes: ["a"] }
then { ok: 1 }
differs Plan cache listings
when { planCacheListFilters: "things" }
then { filters: [{ query: { $and: [{ a: { $eq: 5 } }, { b: { $eq: 7 } }] }, sort: {}, projection: {}, indexes: ["a"] }] }
when { find: "things", filter: { a: 1, b: 1 }, hint: "b" }
docs
  { _id: 1, a: 1, b: 1, c: 1 }
when { aggregate: "things", pipeline: [{ $indexStats: {} }, { $project: { name: 1, ops: "$accesses.ops" } }, { $sort: { name: 1 } }], cursor: {} }
docs
  { name: "_id_", ops: 0 }
  { name: "a", ops: 1 }
  { name: "b", ops: 1 }
when { planCacheSetFilter: "things", query: { a: 5, b: 7 }, indexes: [{ b: 1 }] }
then { ok: 1 }
when { find: "things", filter: { a: 1, b: 1 } }
docs
  { _id: 1, a: 1, b: 1, c: 1 }
when { planCacheClearFilters: "things", query: { a: 0, b: 0 } }
then { ok: 1 }
when { planCacheListFilters: "things" }
then { filters: [] }
when { planCacheClear: "things" }
then { ok: 1 }
when { aggregate: "things", pipeline: [{ $planCacheStats: {} }], cursor: {} }
docs
# Sorted branches of a disjunction.
when { createIndexes: "things", indexes: [{ key: { a: 1, c: 1 }, name: "ac" }, { key: { b: 1, c: 1 }, name: "bc" }] }
then { ok: 1 }
when { find: "things", filter: { $or: [{ a: 2 }, { b: 2 }] }, sort: { c: -1 }, projection: { _id: 1 } }
docs
  { _id: 5 }
  { _id: 3 }
  { _id: 2 }
# Errors.
when { planCacheSetFilter: "things", query: { a: 5 } }
fails BadValue
when { planCacheSetFilter: "things", indexes: ["a"] }
fails BadValue
when { planCacheSetFilter: "things", query: { a: 5 }, indexes: [] }
fails BadValue
when { planCacheSetFilter: "things", query: { a: 5 }, indexes: [1] }
fails BadValue
when { planCacheClear: "things", sort: { a: 1 } }
fails BadValue
when { planCacheClear: "missing" }
then { ok: 1 }
when { planCacheListFilters: "missing" }
then { filters: [] }
when { aggregate: "things", pipeline: [{ $planCacheStats: { a: 1 } }], cursor: {} }
fails FailedToParse
when { aggregate: "things", pipeline: [{ $match: {} }, { $planCacheStats: {} }], cursor: {} }
fails Location40602
