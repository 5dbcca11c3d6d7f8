# Buckets between preferred numbers.
covers $bucketAuto
given things
  { _id: 0 }
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 6 }
  { _id: 7 }
  { _id: 8 }
  { _id: 9 }
  { _id: 10 }
  { _id: 11 }
  { _id: 12 }
  { _id: 13 }
  { _id: 14 }
  { _id: 15 }
  { _id: 16 }
  { _id: 17 }
  { _id: 18 }
  { _id: 19 }
  { _id: 20 }
  { _id: 21 }
  { _id: 22 }
  { _id: 23 }
  { _id: 24 }
  { _id: 25 }
  { _id: 26 }
  { _id: 27 }
  { _id: 28 }
  { _id: 29 }
  { _id: 30 }
  { _id: 31 }
  { _id: 32 }
  { _id: 33 }
  { _id: 34 }
  { _id: 35 }
  { _id: 36 }
  { _id: 37 }
  { _id: 38 }
  { _id: 39 }
  { _id: 40 }
  { _id: 41 }
  { _id: 42 }
  { _id: 43 }
  { _id: 44 }
  { _id: 45 }
  { _id: 46 }
  { _id: 47 }
  { _id: 48 }
  { _id: 49 }
  { _id: 50 }
  { _id: 51 }
  { _id: 52 }
  { _id: 53 }
  { _id: 54 }
  { _id: 55 }
  { _id: 56 }
  { _id: 57 }
  { _id: 58 }
  { _id: 59 }
  { _id: 60 }
  { _id: 61 }
  { _id: 62 }
  { _id: 63 }
  { _id: 64 }
  { _id: 65 }
  { _id: 66 }
  { _id: 67 }
  { _id: 68 }
  { _id: 69 }
  { _id: 70 }
  { _id: 71 }
  { _id: 72 }
  { _id: 73 }
  { _id: 74 }
  { _id: 75 }
  { _id: 76 }
  { _id: 77 }
  { _id: 78 }
  { _id: 79 }
  { _id: 80 }
  { _id: 81 }
  { _id: 82 }
  { _id: 83 }
  { _id: 84 }
  { _id: 85 }
  { _id: 86 }
  { _id: 87 }
  { _id: 88 }
  { _id: 89 }
  { _id: 90 }
  { _id: 91 }
  { _id: 92 }
  { _id: 93 }
  { _id: 94 }
  { _id: 95 }
  { _id: 96 }
  { _id: 97 }
  { _id: 98 }
  { _id: 99 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: "R20" } }], cursor: {} }
docs
  { _id: { min: 0, max: 20 }, count: 20 }
  { _id: { min: 20, max: 40 }, count: 20 }
  { _id: { min: 40, max: 63 }, count: 23 }
  { _id: { min: 63, max: 90 }, count: 27 }
  { _id: { min: 90, max: 100 }, count: 10 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: "E24" } }], cursor: {} }
docs
  { _id: { min: 0, max: 20 }, count: 20 }
  { _id: { min: 20, max: 43 }, count: 23 }
  { _id: { min: 43, max: 68 }, count: 25 }
  { _id: { min: 68, max: 91 }, count: 23 }
  { _id: { min: 91, max: 100 }, count: 9 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: "1-2-5" } }], cursor: {} }
docs
  { _id: { min: 0, max: 20 }, count: 20 }
  { _id: { min: 20, max: 50 }, count: 30 }
  { _id: { min: 50, max: 100 }, count: 50 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: "POWERSOF2" } }], cursor: {} }
docs
  { _id: { min: 0, max: 32 }, count: 32 }
  { _id: { min: 32, max: 64 }, count: 32 }
  { _id: { min: 64, max: 128 }, count: 36 }
when { aggregate: "things", pipeline: [{ $match: { _id: 0 } }, { $bucketAuto: { groupBy: "$_id", buckets: 2, granularity: "R5" } }], cursor: {} }
docs
  { _id: { min: 0, max: 0 }, count: 1 }
when { aggregate: "things", pipeline: [{ $match: { _id: { $lt: 4 } } }, { $bucketAuto: { groupBy: { $divide: ["$_id", 100] }, buckets: 2, granularity: "E6" } }], cursor: {} }
docs
  { _id: { min: 0, max: 0.015 }, count: 2 }
  { _id: { min: 0.015, max: 0.033 }, count: 2 }
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: "R7" } }], cursor: {} }
fails Location40257
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: "$_id", buckets: 5, granularity: 5 } }], cursor: {} }
fails Location40261
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: { $toString: "$_id" }, buckets: 5, granularity: "R5" } }], cursor: {} }
fails Location40258
when { aggregate: "things", pipeline: [{ $bucketAuto: { groupBy: { $subtract: ["$_id", 5] }, buckets: 5, granularity: "R5" } }], cursor: {} }
fails Location40260
