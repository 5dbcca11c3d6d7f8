# Patterns follow PCRE2.
covers $regex
given things
  { _id: 1, s: "u00e9" }
values
  { $getField: { field: "match", input: { $regexFind: { regex: "^\\w+$", input: "école" } } } } -> null
  { $getField: { field: "match", input: { $regexFind: { regex: "^\\d+$", input: "١٢" } } } } -> null
  { $getField: { field: "match", input: { $regexFind: { regex: "(*UCP)\\w+", input: "école" } } } } -> "école"
  { $getField: { field: "match", input: { $regexFind: { regex: "\\pL+", input: "1éa" } } } } -> "éa"
  { $getField: { field: "match", input: { $regexFind: { regex: "\\xe9", input: "é" } } } } -> "é"
  { $getField: { field: "match", input: { $regexFind: { regex: "[[:alpha:]]+", input: "éab" } } } } -> "ab"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?P<n>.)(?P=n)", input: "abbc" } } } } -> "bb"
  { $getField: { field: "match", input: { $regexFind: { regex: "(.)\\g{-1}", input: "abb" } } } } -> "bb"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?i)(é)\\1", input: "éÉ" } } } } -> "éÉ"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?U)\\w+", input: "ab" } } } } -> "a"
  { $getField: { field: "match", input: { $regexFind: { regex: "a\\h\\N\\R", input: "a b\r\n" } } } } -> "a b\r\n"
  { $getField: { field: "match", input: { $regexFind: { regex: "a\\Kb", input: "ab" } } } } -> "b"
  { $getField: { field: "match", input: { $regexFind: { regex: "\\((?:[^()]|(?R))*\\)", input: "x(a(b)c)(" } } } } -> "(a(b)c)"
  { $getField: { field: "match", input: { $regexFind: { regex: "(a)?(?(1)b|c)", input: "ac" } } } } -> "c"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?<=a|bc)\\d", input: "c1bc2" } } } } -> "2"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?<!a)\\d(?!b)", input: "a1 2b 3" } } } } -> "3"
  { $getField: { field: "match", input: { $regexFind: { regex: "a++a", input: "aaa" } } } } -> null
  { $getField: { field: "match", input: { $regexFind: { regex: "(?>ab|a)b", input: "ab" } } } } -> null
  { $getField: { field: "match", input: { $regexFind: { regex: "(a*)*b", input: "aab" } } } } -> "aab"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?:ab){2,3}?", input: "ababab" } } } } -> "abab"
  { $getField: { field: "match", input: { $regexFind: { regex: "<.*?>(*SKIP)(*F)|\\w", input: "<a>b" } } } } -> "b"
  { $getField: { field: "match", input: { $regexFind: { regex: "\\Qa.\\E+", input: "a.." } } } } -> "a.."
  { $getField: { field: "match", input: { $regexFind: { regex: "(?x) a b # comment", input: "ab" } } } } -> "ab"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?m)^b$", input: "a\nb\nc" } } } } -> "b"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?i)σ", input: "ς" } } } } -> "ς"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?i)ß", input: "ss" } } } } -> null
  { $getField: { field: "match", input: { $regexFind: { regex: "\\X", input: "éx" } } } } -> "é"
  { $getField: { field: "match", input: { $regexFind: { regex: "\\bb.", input: "ab1 b2" } } } } -> "b2"
  { $getField: { field: "match", input: { $regexFind: { regex: "(?|(a)|(b))\\1", input: "bb" } } } } -> "bb"
finds
  { s: { $regex: "\\u00e9" } } -> fails Location51091
  { s: { $regex: "\\2" } } -> fails Location51091
  { s: { $regex: "[b-a]" } } -> fails Location51091
  { s: { $regex: "(?<=a+)" } } -> fails Location51091
  { s: { $regex: "a{2,1}" } } -> fails Location51091
  { s: { $regex: "\\p{Nope}" } } -> fails Location51091
