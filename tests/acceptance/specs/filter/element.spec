covers $exists $type $mod $bitsAllClear $bitsAllSet $bitsAnyClear $bitsAnySet
given things
  { _id: 1, x: 20 }
  { _id: 2, x: "20" }
  { _id: 3, x: null }
  { _id: 4 }
  { _id: 5, x: [5, "a"] }

when { find: "things", filter: { x: { $exists: true } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 5 }

when { find: "things", filter: { x: { $exists: false } }, projection: { _id: 1 } }
docs
  { _id: 4 }

when { find: "things", filter: { x: { $type: "string" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 2 }
  { _id: 5 }

when { find: "things", filter: { x: { $type: ["number", 10] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 3 }
  { _id: 5 }

when { find: "things", filter: { x: { $type: "array" } }, projection: { _id: 1 } }
docs
  { _id: 5 }

when { find: "things", filter: { x: { $mod: [5, 0] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 5 }

when { find: "things", filter: { x: { $bitsAllSet: 20 } }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { x: { $bitsAnySet: [0, 2] } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 5 }

when { find: "things", filter: { x: { $bitsAllClear: [0] } }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { x: { $bitsAnyClear: 5 } }, projection: { _id: 1 } }
docs
  { _id: 1 }

when { find: "things", filter: { x: { $type: "thing" } } }
fails BadValue

when { find: "things", filter: { x: { $mod: [0, 1] } } }
fails BadValue
