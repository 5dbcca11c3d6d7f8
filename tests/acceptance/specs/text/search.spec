# Words of a text index: some of the words, all of the phrases, none of what has a minus.
covers $text
given articles
  { _id: 1, subject: "coffee", author: "xyz", views: 50 }
  { _id: 2, subject: "Coffee Shopping", author: "efg", views: 5 }
  { _id: 3, subject: "Baking a cake", author: "abc", views: 90 }
  { _id: 4, subject: "baking", author: "xyz", views: 100 }
  { _id: 5, subject: "Café Con Leche", author: "abc", views: 200 }
  { _id: 6, subject: "Сырники", author: "jkl", views: 80 }
  { _id: 7, subject: "coffee and cream", author: "efg", views: 10 }
  { _id: 8, subject: ["Cafe con Leche", "the cakes of others"], author: "xyz", views: 10 }
  { _id: 9, views: 1 }
  { _id: 10, subject: "", author: 7 }
when { find: "articles", filter: { $text: { $search: "coffee" } } }
fails IndexNotFound
when { createIndexes: "articles", indexes: [{ key: { subject: "text" }, name: "words" }] }
then { ok: 1 }
when { find: "articles", filter: { $text: { $search: "coffee" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 7 }
when { find: "articles", filter: { $text: { $search: "bake coffee cakes" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
  { _id: 3 }
  { _id: 4 }
  { _id: 7 }
  { _id: 8 }
when { find: "articles", filter: { $text: { $search: "\"coffee shop\"" } }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { find: "articles", filter: { $text: { $search: "\"and cream\" coffee" } }, projection: { _id: 1 } }
docs
  { _id: 7 }
when { find: "articles", filter: { $text: { $search: "coffee -shop" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 7 }
when { find: "articles", filter: { $text: { $search: "coffee -\"and cream\"" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 2 }
when { find: "articles", filter: { $text: { $search: "leche", $language: "es" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 5 }
  { _id: 8 }
when { find: "articles", filter: { $text: { $search: "сырники CAFÉ" } }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 5 }
  { _id: 6 }
  { _id: 8 }
when { find: "articles", filter: { $text: { $search: "Coffee", $caseSensitive: true } }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { find: "articles", filter: { $text: { $search: "\"Café Con\"", $caseSensitive: true } }, projection: { _id: 1 } }
docs
  { _id: 5 }
when { find: "articles", filter: { $text: { $search: "café", $diacriticSensitive: true } }, projection: { _id: 1 } }
docs
  { _id: 5 }
when { find: "articles", filter: { $text: { $search: "the of and" } } }
docs
when { find: "articles", filter: { $text: { $search: "" } } }
docs
when { find: "articles", filter: { $text: { $search: "-coffee" } } }
docs
when { find: "articles", filter: { $text: { $search: "coffee baking" }, author: "xyz" }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 1 }
  { _id: 4 }
when { count: "articles", query: { $text: { $search: "coffee" } } }
then { n: 3 }
when { distinct: "articles", key: "author", query: { $text: { $search: "coffee" } } }
then { values: ["efg", "xyz"] }
when { update: "articles", updates: [{ q: { $text: { $search: "shopping" } }, u: { $set: { subject: "Tea shopping" } }, multi: true }] }
then { n: 1, nModified: 1 }
when { find: "articles", filter: { $text: { $search: "tea" } }, projection: { _id: 1 } }
docs
  { _id: 2 }
when { delete: "articles", deletes: [{ q: { $text: { $search: "tea" } }, limit: 0 }] }
then { n: 1 }
# With others that have indexes.
when { createIndexes: "articles", indexes: [{ key: { views: 1 }, name: "views" }] }
then { ok: 1 }
when { find: "articles", filter: { $or: [{ $text: { $search: "cream" } }, { views: 1 }] }, projection: { _id: 1 }, sort: { _id: 1 } }
docs
  { _id: 7 }
  { _id: 9 }
when { find: "articles", filter: { $or: [{ $text: { $search: "cream" } }, { author: "abc" }] } }
fails NoQueryExecutionPlans
# Errors.
when { find: "articles", filter: { $text: { $search: "a" } }, hint: "views" }
fails BadValue
when { find: "articles", filter: { $text: {} } }
fails NoSuchKey
when { find: "articles", filter: { $text: { $search: 1 } } }
fails TypeMismatch
when { find: "articles", filter: { $text: "coffee" } }
fails BadValue
when { find: "articles", filter: { $text: { $search: "a", $language: "klingon" } } }
fails BadValue
when { find: "articles", filter: { $text: { $search: "a", $caseSensitive: 1 } } }
fails TypeMismatch
when { find: "articles", filter: { $text: { $search: "a", $fuzzy: 1 } } }
fails BadValue
when { find: "articles", filter: { $nor: [{ $text: { $search: "a" } }] } }
fails BadValue
when { find: "articles", filter: { $and: [{ $text: { $search: "a" } }, { $text: { $search: "b" } }] } }
fails BadValue
when { aggregate: "articles", pipeline: [{ $match: { views: 1 } }, { $match: { $text: { $search: "a" } } }], cursor: {} }
fails Location17313
when { insert: "articles", documents: [{ _id: 20, subject: "x", language: "klingon" }] }
fails Location17262
when { createIndexes: "articles", indexes: [{ key: { author: "text" }, name: "second" }] }
fails IndexOptionsConflict
# A negated word also excludes documents in whose language it is a stop word.
when { count: "articles", query: { $text: { $search: "cream -and", $language: "none" } } }
then { n: 0 }
when { count: "articles", query: { $text: { $search: "cream -and" } } }
then { n: 1 }
