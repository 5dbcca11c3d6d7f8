# Date strings, time zones, clock changes, null options and overflow.
given things
  { _id: 1, d: ISODate("2021-11-07T05:30:00.000Z") }
values
  { $toDate: "2021-03" } -> ISODate("2021-03-01T00:00:00.000Z")
  { $toDate: "20210304T050607Z" } -> ISODate("2021-03-04T05:06:07.000Z")
  { $toDate: "3/4/21" } -> ISODate("2021-03-04T00:00:00.000Z")
  { $toDate: "3/4/70" } -> ISODate("1970-03-04T00:00:00.000Z")
  { $toDate: "2021-03-04 05:06:07 EST" } -> ISODate("2021-03-04T10:06:07.000Z")
  { $toDate: "Thu Mar 04 05:06:07 +0000 2021" } -> ISODate("2021-03-04T05:06:07.000Z")
  { $toDate: "04/Mar/2021:05:06:07 +0100" } -> ISODate("2021-03-04T04:06:07.000Z")
  { $toDate: "2021-W09-3" } -> ISODate("2021-03-03T00:00:00.000Z")
  { $toDate: "March 2021" } -> ISODate("2021-03-01T00:00:00.000Z")
  { $toDate: "@1614834367" } -> ISODate("2021-03-04T05:06:07.000Z")
  { $toDate: "2021-03-04 noon" } -> ISODate("2021-03-04T12:00:00.000Z")
  { $toDate: "2021-01-31 +1 month" } -> ISODate("2021-03-03T00:00:00.000Z")
  { $toDate: "2021-03-04 11 PM" } -> ISODate("2021-03-04T23:00:00.000Z")
  { $toDate: "2021-02-30" } -> fails ConversionFailure
  { $toDate: "2021" } -> fails ConversionFailure
  { $toDate: "05:06" } -> fails ConversionFailure
  { $dateFromString: { dateString: "2021-03-04 05:06:07.5", format: "%Y-%m-%d %H:%M:%S.%L" } } -> ISODate("2021-03-04T05:06:07.500Z")
  { $dateFromString: { dateString: "2021-03-04T05:06:07Z", timezone: "UTC" } } -> ISODate("2021-03-04T05:06:07.000Z")
  { $dateFromString: { dateString: "2021-11-07 01:30", timezone: "America/New_York" } } -> ISODate("2021-11-07T06:30:00.000Z")
  { $dateFromString: { dateString: "2021-03-14 02:30", timezone: "America/New_York" } } -> ISODate("2021-03-14T07:30:00.000Z")
  { $dateFromString: { dateString: "2021-03-04", format: null } } -> null
  { $dateFromParts: { year: 2021, month: 3, day: 14, hour: 7, timezone: "America/New_York" } } -> ISODate("2021-03-14T11:00:00.000Z")
  { $dateToString: { date: "$d", timezone: "EST" } } -> "2021-11-07T00:30:00.000"
  { $dateToString: { date: "$d", format: "%H:%M %z", timezone: "+23:59" } } -> "05:29 +2359"
  { $dateToString: { date: "$d", timezone: "$missing" } } -> null
  { $dateTrunc: { date: "$d", unit: "day", binSize: null } } -> null
  { $dateTrunc: { date: ISODate("2021-01-01T05:00:00.000Z"), unit: "day", startOfWeek: null } } -> ISODate("2021-01-01T00:00:00.000Z")
  { $dateTrunc: { date: "$d", unit: "hour", binSize: 2, timezone: "America/New_York" } } -> ISODate("2021-11-07T05:00:00.000Z")
  { $dateAdd: { startDate: "$d", unit: "day", amount: 1, timezone: "America/New_York" } } -> ISODate("2021-11-08T06:30:00.000Z")
  { $dateAdd: { startDate: "$d", unit: "year", amount: 1000000000000000.0 } } -> fails Location5976500
  { $add: ["$d", 1e+300] } -> fails Overflow
  { $add: ["$d", NumberLong("9223372036854775807")] } -> fails Overflow
  { $subtract: ["$d", NaN] } -> fails Overflow
  { $add: ["$d", -2.5] } -> ISODate("2021-11-07T05:29:59.997Z")
  { $add: ["$d", NumberDecimal("19.99")] } -> ISODate("2021-11-07T05:30:00.020Z")
