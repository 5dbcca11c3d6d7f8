covers $concat $indexOfBytes $indexOfCP $ltrim $regexFind $regexFindAll $regexMatch $replaceAll $replaceOne $rtrim $split $strLenBytes $strLenCP $strcasecmp $substr $substrBytes $substrCP $toLower $toUpper $trim
given things
  { _id: 1, i: 5, l: NumberLong(7), d: 2.5, m: NumberDecimal("1.5"), s: "Héllo", e: "", n: null, a: [3, 1, 2], z: [], o: { x: 1, y: { z: 2 } }, os: [{ x: 1 }, { x: 2 }, { y: 3 }], t: ISODate("2024-02-29T13:14:15.016Z"), b: true, nan: NaN, inf: Infinity, neg: -0.0, min: MinKey, max: MaxKey, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3) }

values
  { $concat: ["a", "$s"] } -> "aHéllo"
  { $concat: [] } -> ""
  { $concat: ["$s", "$n"] } -> null
  { $concat: ["$s", "$gone"] } -> null
  { $concat: ["$s", "$i"] } -> fails Location16702
  { $toUpper: "aé1" } -> "Aé1"
  { $toUpper: "$n" } -> ""
  { $toUpper: "$gone" } -> ""
  { $toUpper: "$i" } -> "5"
  { $toUpper: "$a" } -> fails Location16007
  { $toLower: "AÉ1" } -> "aÉ1"
  { $toLower: "$n" } -> ""
  { $toLower: "$t" } -> "2024-02-29t13:14:15.016z"
  { $toLower: "$o" } -> fails Location16007
  { $strcasecmp: ["Ab", "aB"] } -> 0
  { $strcasecmp: ["a", "b"] } -> -1
  { $strcasecmp: ["a", "$n"] } -> 1
  { $strcasecmp: ["$gone", "$n"] } -> 0
  { $strcasecmp: ["$i", "5"] } -> 0
  { $strLenBytes: "$s" } -> 6
  { $strLenBytes: "$e" } -> 0
  { $strLenBytes: "$n" } -> fails Location34473
  { $strLenCP: "$s" } -> 5
  { $strLenCP: "😀" } -> 1
  { $strLenCP: "$gone" } -> fails Location34471
values
  { $substr: ["hello", 1, 3] } -> "ell"
  { $substr: ["$ts", 0, 99] } -> "Jan  1 00:00:05:3"
  { $substrBytes: ["hello", 1, -1] } -> "ello"
  { $substrBytes: ["hello", 10, 2] } -> ""
  { $substrBytes: ["$s", 0, 3] } -> "Hé"
  { $substrBytes: ["$n", 0, 3] } -> ""
  { $substrBytes: [12345, 1, 2] } -> "23"
  { $substrBytes: ["$s", 2, 1] } -> fails Location28656
  { $substrBytes: ["$s", 0, 2] } -> fails Location28657
  { $substrBytes: ["$s", "a", 2] } -> fails Location16034
  { $substrBytes: ["$s", 0, "a"] } -> fails Location16035
  { $substrBytes: ["$s", -1, 2] } -> fails Location50752
  { $substrCP: ["$s", 1, 2] } -> "él"
  { $substrCP: ["$s", 3, 100] } -> "lo"
  { $substrCP: ["$s", 9, 1] } -> ""
  { $substrCP: ["$gone", 0, 1] } -> ""
  { $substrCP: ["$s", "a", 1] } -> fails Location34450
  { $substrCP: ["$s", 0, "a"] } -> fails Location34452
  { $substrCP: ["$s", 0, -1] } -> fails Location34454
  { $substrCP: ["$s", -1, 1] } -> fails Location34455
values
  { $indexOfBytes: ["$s", "l"] } -> 3
  { $indexOfBytes: ["abcabc", "c", 3] } -> 5
  { $indexOfBytes: ["abcabc", "c", 3, 5] } -> -1
  { $indexOfBytes: ["abc", "z"] } -> -1
  { $indexOfBytes: ["abc", ""] } -> 0
  { $indexOfBytes: ["abc", "", 3] } -> 3
  { $indexOfBytes: ["abc", "c", 9] } -> -1
  { $indexOfBytes: ["$n", "c"] } -> null
  { $indexOfBytes: ["$i", "c"] } -> fails Location40091
  { $indexOfBytes: ["abc", "$n"] } -> fails Location40092
  { $indexOfBytes: ["abc", "c", "x"] } -> fails Location40096
  { $indexOfBytes: ["abc", "c", -1] } -> fails Location40097
  { $indexOfCP: ["$s", "l"] } -> 2
  { $indexOfCP: ["abcabc", "c", 3] } -> 5
  { $indexOfCP: ["abc", "bc", 0, 2] } -> 1
  { $indexOfCP: ["abc", "bc", 0, 1] } -> -1
  { $indexOfBytes: ["abc", "bc", 0, 2] } -> -1
  { $indexOfCP: ["a", "", 1] } -> -1
  { $indexOfCP: ["", ""] } -> 0
  { $indexOfCP: ["$gone", "c"] } -> null
  { $indexOfCP: ["$i", "c"] } -> fails Location40093
  { $indexOfCP: ["abc", "$i"] } -> fails Location40094
  { $indexOfCP: ["abc", "c", 0, -1] } -> fails Location40097
  { $split: ["a,b,,c", ","] } -> ["a", "b", "", "c"]
  { $split: ["abc", "x"] } -> ["abc"]
  { $split: ["$e", "x"] } -> [""]
  { $split: ["$n", ","] } -> null
  { $split: ["a", "$gone"] } -> null
  { $split: ["$i", ","] } -> fails Location40085
  { $split: ["a", "$i"] } -> fails Location40086
  { $split: ["a", ""] } -> fails Location40087
values
  { $trim: { input: "  x \n\t" } } -> "x"
  { $trim: { input: "xyaxy", chars: "yx" } } -> "a"
  { $trim: { input: "xax", chars: "" } } -> "xax"
  { $trim: { input: "$n" } } -> null
  { $trim: { input: "a", chars: "$n" } } -> null
  { $trim: { input: "$i" } } -> fails Location50699
  { $trim: { input: "a", chars: 1 } } -> fails Location50700
  { $trim: { chars: "a" } } -> fails Location50695
  { $trim: "a" } -> fails Location50696
  { $trim: { input: "a", more: 1 } } -> fails Location50694
  { $ltrim: { input: "  x  " } } -> "x  "
  { $ltrim: { input: "$gone" } } -> null
  { $ltrim: { input: "$a" } } -> fails Location50699
  { $rtrim: { input: "  x  " } } -> "  x"
  { $rtrim: { input: "éaé", chars: "é" } } -> "éa"
  { $rtrim: { input: "$n" } } -> null
  { $replaceOne: { input: "abab", find: "a", replacement: "c" } } -> "cbab"
  { $replaceOne: { input: "abab", find: "", replacement: "c" } } -> "cabab"
  { $replaceOne: { input: "$n", find: "a", replacement: "c" } } -> null
  { $replaceOne: { input: "a", find: "$gone", replacement: "c" } } -> null
  { $replaceOne: { input: "$i", find: "a", replacement: "c" } } -> fails Location51746
  { $replaceOne: { input: "a", find: 1, replacement: "c" } } -> fails Location51745
  { $replaceOne: { input: "a", find: "a", replacement: 1 } } -> fails Location51744
  { $replaceOne: { find: "a", replacement: "c" } } -> fails Location51749
  { $replaceOne: { input: "a", replacement: "c" } } -> fails Location51748
  { $replaceOne: { input: "a", find: "a" } } -> fails Location51747
  { $replaceOne: { input: "a", find: "a", replacement: "c", more: 1 } } -> fails Location51750
  { $replaceOne: "a" } -> fails Location51751
  { $replaceAll: { input: "abab", find: "a", replacement: "cc" } } -> "ccbccb"
  { $replaceAll: { input: "aaa", find: "aa", replacement: "b" } } -> "ba"
  { $replaceAll: { input: "abc", find: "z", replacement: "b" } } -> "abc"
  { $replaceAll: { input: "abc", find: "a", replacement: "$n" } } -> null
  { $replaceAll: { input: "$a", find: "a", replacement: "c" } } -> fails Location51746
values
  { $regexMatch: { input: "$s", regex: "^h.ll", options: "i" } } -> true
  { $regexMatch: { input: "$s", regex: /^h/ } } -> false
  { $regexMatch: { input: "$n", regex: "a" } } -> false
  { $regexMatch: { input: "a", regex: "$gone" } } -> false
  { $regexMatch: { input: "$i", regex: "a" } } -> fails Location51104
  { $regexMatch: { input: "a", regex: 1 } } -> fails Location51105
  { $regexMatch: { input: "a", regex: "a", options: 1 } } -> fails Location51106
  { $regexMatch: { input: "a", regex: /a/i, options: "m" } } -> fails Location51107
  { $regexMatch: { input: "a", regex: "a", options: "z" } } -> fails Location51108
  { $regexMatch: { input: "a", regex: "(" } } -> fails Location51111
  { $regexMatch: { regex: "a" } } -> fails Location31022
  { $regexMatch: { input: "a" } } -> fails Location31023
  { $regexMatch: "a" } -> fails Location51103
  { $regexMatch: { input: "a", regex: "a", more: 1 } } -> fails Location31024
  { $regexFind: { input: "xéaab", regex: "a(a)(z)?" } } -> { match: "aa", idx: 2, captures: ["a", null] }
  { $regexFind: { input: "abc", regex: "z" } } -> null
  { $regexFind: { input: "$gone", regex: "z" } } -> null
  { $regexFind: { input: "abc", regex: "" } } -> { match: "", idx: 0, captures: [] }
  { $regexFind: { input: "$o", regex: "z" } } -> fails Location51104
  { $regexFindAll: { input: "éaéa", regex: "a" } } -> [{ match: "a", idx: 1, captures: [] }, { match: "a", idx: 3, captures: [] }]
  { $regexFindAll: { input: "ab", regex: "" } } -> [{ match: "", idx: 0, captures: [] }, { match: "", idx: 1, captures: [] }]
  { $regexFindAll: { input: "abc", regex: "z" } } -> []
  { $regexFindAll: { input: "$n", regex: "z" } } -> []
  { $regexFindAll: { input: "$b", regex: "z" } } -> fails Location51104
