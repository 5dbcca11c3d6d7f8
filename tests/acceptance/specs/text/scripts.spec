# Case and diacritics are ignored in every script.
given words
  { _id: 0, t: "οδός" }
  { _id: 1, t: "ΟΔΟΣ" }
  { _id: 2, t: "οδοσ" }
  { _id: 3, t: "ёлка" }
  { _id: 4, t: "елка" }
  { _id: 5, t: "שָׁלוֹם" }
  { _id: 6, t: "كَتَبَ" }
  { _id: 7, t: "がき" }
  { _id: 8, t: "µm" }
  { _id: 9, t: "한국" }
when { createIndexes: "words", indexes: [{ key: { t: "text" }, name: "t" }] }
then { ok: 1 }
when { count: "words", query: { $text: { $search: "οδος" } } }
then { n: 3 }
when { count: "words", query: { $text: { $search: "\"Οδός\"" } } }
then { n: 3 }
when { count: "words", query: { $text: { $search: "οδος", $diacriticSensitive: true } } }
then { n: 2 }
when { count: "words", query: { $text: { $search: "οδος", $caseSensitive: true } } }
then { n: 1 }
when { count: "words", query: { $text: { $search: "ЁЛКА" } } }
then { n: 2 }
when { count: "words", query: { $text: { $search: "елка οδος -ёлка" } } }
then { n: 3 }
when { count: "words", query: { $text: { $search: "שלום كتب かき μm 한국" } } }
then { n: 5 }
when { count: "words", query: { $text: { $search: "한국 \"하\"" } } }
then { n: 0 }
