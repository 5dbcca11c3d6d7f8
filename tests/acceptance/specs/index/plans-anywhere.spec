# The commands of the plan cache, on members and through routers.
given things
  { _id: 1, a: 1, b: 1 }
  { _id: 2, a: 1, b: 2 }
when { createIndexes: "things", indexes: [{ key: { a: 1 }, name: "a" }, { key: { b: 1 }, name: "b" }] }
then { ok: 1 }
when { planCacheSetFilter: "things", query: { a: 1, b: 1 }, sort: { a: 1 }, indexes: ["a"] }
then { ok: 1 }
differs Plan cache listings
when { planCacheListFilters: "things" }
then { filters: [{ query: { $and: [{ a: { $eq: 1 } }, { b: { $eq: 1 } }] }, sort: { a: 1 }, projection: {}, indexes: ["a"] }] }
when { find: "things", filter: { a: 1, b: 1 }, sort: { a: 1 } }
docs
  { _id: 1, a: 1, b: 1 }
when { planCacheClearFilters: "things" }
then { ok: 1 }
when { planCacheListFilters: "things" }
then { filters: [] }
when { planCacheClear: "things", query: { a: 1, b: 1 } }
then { ok: 1 }
when { aggregate: "things", pipeline: [{ $planCacheStats: {} }], cursor: {} }
docs
