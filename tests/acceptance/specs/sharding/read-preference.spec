covers find
shapes cluster
given things
  { _id: 1 }

when { find: "things", $readPreference: { mode: "secondaryPreferred", maxStalenessSeconds: 90, tags: [{ dc: "east" }, {}] } }
docs
  { _id: 1 }
differs Administrative commands that MongoDB rejects
when { find: "things", $readPreference: { mode: "secondaryPreferred", maxStalenessSeconds: -1 } }
docs
  { _id: 1 }
when { find: "things", $readPreference: { mode: "secondaryPreferred", maxStalenessSeconds: 89 } }
fails MaxStalenessOutOfRange
when { find: "things", $readPreference: { mode: "secondaryPreferred", maxStalenessSeconds: 90.0 } }
then { ok: 1 }
when { find: "things", $readPreference: { mode: "secondaryPreferred", tags: { dc: "east" } } }
fails TypeMismatch

# A primary is not chosen by anything.
when { find: "things", $readPreference: { mode: "primary", tags: [{}] } }
docs
  { _id: 1 }
when { find: "things", $readPreference: { mode: "primary", maxStalenessSeconds: 120 } }
fails BadValue
when { find: "things", $readPreference: { mode: "primary", tags: [{ dc: "east" }] } }
fails BadValue
when { find: "things", $readPreference: { mode: "best" } }
fails BadValue
