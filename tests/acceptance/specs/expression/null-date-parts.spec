# The first null or invalid part decides: the time of day, then the zone, then the date.
given things
  { _id: 1, n: null, s: "x" }
values
  { $dateFromParts: { year: 2000, month: "$s", hour: "$n" } } -> null
  { $dateFromParts: { year: "$s", timezone: "$n" } } -> null
  { $dateFromParts: { year: 2000, month: "$n", hour: "$s" } } -> fails Location40515
  { $dateFromParts: { year: "$s", month: "$n" } } -> fails Location40515
  { $dateFromParts: { year: "$n", timezone: "$s" } } -> fails Location40485
