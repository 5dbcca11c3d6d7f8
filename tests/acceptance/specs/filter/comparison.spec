covers $eq $gt $gte $lt $lte $ne $in $nin
# Values compare within their type; an array matches if an element does, or the whole; null matches a missing field.
given things
  { _id: 1, x: 1 }
  { _id: 2, x: 2.5 }
  { _id: 3, x: "1" }
  { _id: 4, x: null }
  { _id: 5 }
  { _id: 6, x: [1, 7] }
  { _id: 7, x: { "$numberLong": "9007199254740993" } }

when { find: "things", filter: { x: 1 }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 6 }

when { find: "things", filter: { x: { $eq: null } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 4 }
  { _id: 5 }

when { find: "things", filter: { x: [1, 7] }, projection: { _id: 1 } }
docs
  { _id: 6 }

when { find: "things", filter: { x: { $gt: 1 } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 6 }
  { _id: 7 }

when { find: "things", filter: { x: { $gte: 1, $lt: 2.5 } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 6 }

when { find: "things", filter: { x: { $lte: null } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 4 }
  { _id: 5 }

when { find: "things", filter: { x: { $lte: "2" } }, projection: { _id: 1 } }
docs
  { _id: 3 }

when { find: "things", filter: { x: { $ne: 1 } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }
  { _id: 7 }

when { find: "things", filter: { x: { $in: ["1", null, 2.5] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
  { _id: 5 }

when { find: "things", filter: { x: { $nin: [1, null] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 3 }
  { _id: 7 }

when { find: "things", filter: { x: { "$gt": { "$numberLong": "9007199254740992" } } }, projection: { _id: 1 } }
docs
  { _id: 7 }

when { find: "things", filter: { x: { $in: 1 } } }
fails BadValue

when { find: "things", filter: { x: { $above: 1 } } }
fails BadValue
