covers $dateAdd $dateDiff $dateFromParts $dateFromString $dateSubtract $dateToParts $dateToString $dateTrunc $dayOfMonth $dayOfWeek $dayOfYear $hour $isoDayOfWeek $isoWeek $isoWeekYear $millisecond $minute $month $second $week $year
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $year: "$t" } -> 2024
  { $month: "$t" } -> 2
  { $dayOfMonth: "$t" } -> 29
  { $hour: "$t" } -> 13
  { $minute: "$t" } -> 14
  { $second: "$t" } -> 15
  { $millisecond: "$t" } -> 16
  { $dayOfYear: "$t" } -> 60
  { $dayOfWeek: "$t" } -> 5
  { $week: "$t" } -> 8
  { $week: ISODate("2023-01-01T00:00:00Z") } -> 1
  { $week: ISODate("2022-01-01T00:00:00Z") } -> 0
  { $isoDayOfWeek: "$t" } -> 4
  { $isoDayOfWeek: ISODate("2024-03-03T00:00:00Z") } -> 7
  { $isoWeek: "$t" } -> 9
  { $isoWeek: ISODate("2021-01-03T00:00:00Z") } -> 53
  { $isoWeekYear: ISODate("2021-01-03T00:00:00Z") } -> NumberLong(2020)
  { $hour: { date: "$t", timezone: "America/New_York" } } -> 8
  { $hour: { date: "$t", timezone: "+05:30" } } -> 18
  { $minute: { date: "$t", timezone: "+0530" } } -> 44
  { $dayOfMonth: { date: "$t", timezone: "+12" } } -> 1
  { $month: { date: "$t", timezone: "$n" } } -> null
  { $year: "$n" } -> null
  { $year: { date: "$gone" } } -> null
  { $year: "$id" } -> 2024
  { $year: "$ts" } -> 1970
  { $second: ISODate("1969-12-31T23:59:58.5Z") } -> 58
  { $year: "$s" } -> fails Location16006
  { $week: "$i" } -> fails Location16006
  { $dayOfWeek: "$a" } -> fails Location16006
  { $hour: { date: "$t", timezone: "Mars" } } -> fails Location40485
  { $hour: { date: "$t", timezone: 5 } } -> fails Location40533
  { $hour: { timezone: "UTC" } } -> fails Location40539
  { $hour: { date: "$t", more: 1 } } -> fails Location40535
values
  { $dateAdd: { startDate: "$t", unit: "year", amount: 1 } } -> ISODate("2025-02-28T13:14:15.016Z")
  { $dateAdd: { startDate: ISODate("2024-01-31T00:00:00Z"), unit: "month", amount: 1 } } -> ISODate("2024-02-29T00:00:00Z")
  { $dateAdd: { startDate: "$t", unit: "quarter", amount: -1 } } -> ISODate("2023-11-29T13:14:15.016Z")
  { $dateAdd: { startDate: ISODate("2024-03-30T12:00:00Z"), unit: "day", amount: 1, timezone: "Europe/Berlin" } } -> ISODate("2024-03-31T11:00:00Z")
  { $dateAdd: { startDate: ISODate("2024-03-30T12:00:00Z"), unit: "hour", amount: 24, timezone: "Europe/Berlin" } } -> ISODate("2024-03-31T12:00:00Z")
  { $dateAdd: { startDate: "$n", unit: "day", amount: 1 } } -> null
  { $dateAdd: { startDate: "$t", unit: "day", amount: "$gone" } } -> null
  { $dateAdd: { startDate: "$s", unit: "day", amount: 1 } } -> fails Location5166403
  { $dateAdd: { startDate: "$t", unit: 5, amount: 1 } } -> fails Location5439013
  { $dateAdd: { startDate: "$t", unit: "day", amount: 1.5 } } -> fails Location5166405
  { $dateAdd: { startDate: "$t", unit: "age", amount: 1 } } -> fails FailedToParse
  { $dateAdd: { startDate: "$t", unit: "day" } } -> fails Location5166402
  { $dateAdd: { startDate: "$t", unit: "day", amount: 1, more: 1 } } -> fails Location5166401
  { $dateAdd: 1 } -> fails Location5166400
  { $dateSubtract: { startDate: ISODate("2024-03-31T00:00:00Z"), unit: "month", amount: 1 } } -> ISODate("2024-02-29T00:00:00Z")
  { $dateSubtract: { startDate: "$t", unit: "week", amount: 2 } } -> ISODate("2024-02-15T13:14:15.016Z")
  { $dateSubtract: { startDate: "$t", unit: "millisecond", amount: 16 } } -> ISODate("2024-02-29T13:14:15Z")
  { $dateSubtract: { startDate: "$gone", unit: "day", amount: 1 } } -> null
  { $dateSubtract: { startDate: "$i", unit: "day", amount: 1 } } -> fails Location5166403
values
  { $dateDiff: { startDate: ISODate("2023-12-31T23:59:59Z"), endDate: "$t", unit: "year" } } -> NumberLong(1)
  { $dateDiff: { startDate: "$t", endDate: ISODate("2023-12-31T00:00:00Z"), unit: "month" } } -> NumberLong(-2)
  { $dateDiff: { startDate: ISODate("2024-03-02T00:00:00Z"), endDate: ISODate("2024-03-03T00:00:00Z"), unit: "week" } } -> NumberLong(1)
  { $dateDiff: { startDate: ISODate("2024-03-02T00:00:00Z"), endDate: ISODate("2024-03-03T00:00:00Z"), unit: "week", startOfWeek: "monday" } } -> NumberLong(0)
  { $dateDiff: { startDate: ISODate("2024-03-02T23:00:00Z"), endDate: ISODate("2024-03-03T01:00:00Z"), unit: "day", timezone: "-05:00" } } -> NumberLong(0)
  { $dateDiff: { startDate: ISODate("2024-03-02T23:59:59Z"), endDate: ISODate("2024-03-03T00:00:00Z"), unit: "hour" } } -> NumberLong(1)
  { $dateDiff: { startDate: "$n", endDate: "$t", unit: "day" } } -> null
  { $dateDiff: { startDate: "$s", endDate: "$t", unit: "day" } } -> fails Location5166307
  { $dateDiff: { startDate: "$t", endDate: "$s", unit: "day" } } -> fails Location5166307
  { $dateDiff: { endDate: "$t", unit: "day" } } -> fails Location5166303
  { $dateDiff: { startDate: "$t", unit: "day" } } -> fails Location5166304
  { $dateDiff: { startDate: "$t", endDate: "$t" } } -> fails Location5166305
  { $dateDiff: { startDate: "$t", endDate: "$t", unit: "age" } } -> fails FailedToParse
  { $dateTrunc: { date: "$t", unit: "month" } } -> ISODate("2024-02-01T00:00:00Z")
  { $dateTrunc: { date: "$t", unit: "minute", binSize: 5 } } -> ISODate("2024-02-29T13:10:00Z")
  { $dateTrunc: { date: "$t", unit: "week" } } -> ISODate("2024-02-25T00:00:00Z")
  { $dateTrunc: { date: "$t", unit: "week", startOfWeek: "Mon" } } -> ISODate("2024-02-26T00:00:00Z")
  { $dateTrunc: { date: "$t", unit: "quarter" } } -> ISODate("2024-01-01T00:00:00Z")
  { $dateTrunc: { date: "$t", unit: "day", timezone: "America/New_York" } } -> ISODate("2024-02-29T05:00:00Z")
  { $dateTrunc: { date: "$t", unit: "year", binSize: 10 } } -> ISODate("2020-01-01T00:00:00Z")
  { $dateTrunc: { date: "$gone", unit: "day" } } -> null
  { $dateTrunc: { date: "$s", unit: "day" } } -> fails Location5439012
  { $dateTrunc: { date: "$t", unit: "day", binSize: 0 } } -> fails Location5439018
  { $dateTrunc: { date: "$t", unit: "day", binSize: 1.5 } } -> fails Location5439017
  { $dateTrunc: { date: "$t" } } -> fails Location5439010
  { $dateTrunc: { unit: "day" } } -> fails Location5439009
values
  { $dateFromString: { dateString: "2024-02-29T13:14:15.016Z" } } -> ISODate("2024-02-29T13:14:15.016Z")
  { $dateFromString: { dateString: "2024-02-29T13:14:15+02:00" } } -> ISODate("2024-02-29T11:14:15Z")
  { $dateFromString: { dateString: "2024-02-29", timezone: "America/New_York" } } -> ISODate("2024-02-29T05:00:00Z")
  { $dateFromString: { dateString: "29.02.2024 07", format: "%d.%m.%Y %H" } } -> ISODate("2024-02-29T07:00:00Z")
  { $dateFromString: { dateString: "5 Jun 2018", format: "%d %b %Y" } } -> ISODate("2018-06-05T00:00:00Z")
  { $dateFromString: { dateString: "june 15, 2018 100%", format: "%B %d, %Y 100%%" } } -> ISODate("2018-06-15T00:00:00Z")
  { $dateFromString: { dateString: "2017 W06 3", format: "%G W%V %u" } } -> ISODate("2017-02-08T00:00:00Z")
  differs %j in $dateFromString
  { $dateFromString: { dateString: "2016-366", format: "%Y-%j" } } -> ISODate("2016-12-31T00:00:00Z")
  differs Lenient date strings
  { $dateFromString: { dateString: "2017 01 2", format: "%Y %U %w" } } -> ISODate("2017-01-02T00:00:00Z")
  { $dateFromString: { dateString: "2017-02-08 12 +0530", format: "%Y-%m-%d %H %z" } } -> ISODate("2017-02-08T06:30:00Z")
  { $dateFromString: { dateString: "2017-02-08 12 -90", format: "%Y-%m-%d %H %Z" } } -> ISODate("2017-02-08T13:30:00Z")
  { $dateFromString: { dateString: "2017-02-30", format: "%Y-%m-%d" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "2017", format: "%Q" } } -> fails Location18536
  { $dateFromString: { dateString: "2017", format: "%Y%" } } -> fails Location18535
# Without a pattern dates are read as people write them.
  { $dateFromString: { dateString: "2024-02-05 03:04:05 +0200" } } -> ISODate("2024-02-05T01:04:05Z")
  { $dateFromString: { dateString: "Feb 5, 2024 3:04 PM" } } -> ISODate("2024-02-05T15:04:00Z")
  { $dateFromString: { dateString: "July 4th, 2017" } } -> ISODate("2017-07-04T00:00:00Z")
  { $dateFromString: { dateString: "Tue, 04 Jul 2017 12:00:00 GMT" } } -> ISODate("2017-07-04T12:00:00Z")
  { $dateFromString: { dateString: "7/4/2017" } } -> ISODate("2017-07-04T00:00:00Z")
  { $dateFromString: { dateString: "4.7.2017 12:30", timezone: "Europe/Zurich" } } -> ISODate("2017-07-04T10:30:00Z")
  { $toDate: "2017-07-04 11:56:02.813 GMT+0200" } -> ISODate("2017-07-04T09:56:02.813Z")
  { $dateFromString: { dateString: "July 4th" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "13/13/2017" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "2017-02-08T12:10:40Z", timezone: "America/New_York" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "2017-02-08", timezone: "$n" } } -> null
  { $dateFromString: { dateString: "$n" } } -> null
  { $dateFromString: { dateString: "$gone", onNull: "none" } } -> "none"
  { $dateFromString: { dateString: "$s", onError: "bad" } } -> "bad"
  { $dateFromString: { dateString: "$s" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "$i" } } -> fails ConversionFailure
  { $dateFromString: { dateString: "2023-02-29" } } -> fails ConversionFailure
  { $dateFromString: { timezone: "UTC" } } -> fails Location40542
  { $dateFromString: { dateString: "2024-01-01", more: 1 } } -> fails Location40541
  { $dateToString: { date: "$t" } } -> "2024-02-29T13:14:15.016Z"
  { $dateToString: { date: "$t", format: "%Y/%m/%d %H:%M:%S.%L" } } -> "2024/02/29 13:14:15.016"
  { $dateToString: { date: "$t", format: "%j %w %U %u %V %G %%" } } -> "060 5 08 4 09 2024 %"
  { $dateToString: { date: "$t", format: "%b %B" } } -> "Feb February"
  { $dateToString: { date: "$t", format: "%H %z %Z", timezone: "America/New_York" } } -> "08 -0500 -300"
  { $dateToString: { date: "$t", timezone: "+01:00" } } -> "2024-02-29T14:14:15.016"
  { $dateToString: { date: "$n" } } -> null
  { $dateToString: { date: "$gone", onNull: "none" } } -> "none"
  { $dateToString: { date: "$s" } } -> fails Location16006
  { $dateToString: { date: "$t", format: "%q" } } -> fails Location18536
  { $dateToString: { date: "$t", format: "%" } } -> fails Location18535
  { $dateToString: { date: "$t", format: 5 } } -> fails Location18533
  { $dateToString: { date: "$t", more: 1 } } -> fails Location18534
  { $dateToString: { format: "%Y" } } -> fails Location18628
values
  { $dateFromParts: { year: 2024, month: 2, day: 29, hour: 1 } } -> ISODate("2024-02-29T01:00:00Z")
  { $dateFromParts: { year: 2024, month: 14, day: 0 } } -> ISODate("2025-01-31T00:00:00Z")
  { $dateFromParts: { year: 2024, timezone: "Europe/Berlin" } } -> ISODate("2023-12-31T23:00:00Z")
  { $dateFromParts: { isoWeekYear: 2021, isoWeek: 53, isoDayOfWeek: 7 } } -> ISODate("2022-01-09T00:00:00Z")
  { $dateFromParts: { year: "$n" } } -> null
  { $dateFromParts: { year: 2024, month: "$gone" } } -> null
  { $dateFromParts: { year: "x" } } -> fails Location40515
  { $dateFromParts: { year: 2024.5 } } -> fails Location40515
  { $dateFromParts: { year: 0 } } -> fails Location40523
  { $dateFromParts: { year: 10000 } } -> fails Location40523
  { $dateFromParts: { month: 1 } } -> fails Location40516
  { $dateFromParts: { year: 2024, isoWeek: 1 } } -> fails Location40489
  { $dateFromParts: { isoWeekYear: 2024, month: 1 } } -> fails Location40525
  { $dateFromParts: { year: 2024, more: 1 } } -> fails Location40518
  { $dateFromParts: 1 } -> fails Location40519
  { $dateToParts: { date: "$t" } } -> { year: 2024, month: 2, day: 29, hour: 13, minute: 14, second: 15, millisecond: 16 }
  { $dateToParts: { date: "$t", timezone: "+12:00", iso8601: true } } -> { isoWeekYear: 2024, isoWeek: 9, isoDayOfWeek: 5, hour: 1, minute: 14, second: 15, millisecond: 16 }
  { $dateToParts: { date: "$n" } } -> null
  { $dateToParts: { date: "$t", iso8601: "$n" } } -> null
  { $dateToParts: { date: "$s" } } -> fails Location16006
  { $dateToParts: { date: "$t", iso8601: 1 } } -> fails Location40521
  { $dateToParts: { timezone: "UTC" } } -> fails Location40522
  { $dateToParts: { date: "$t", more: 1 } } -> fails Location40520
  { $dateToParts: 1 } -> fails Location40524
