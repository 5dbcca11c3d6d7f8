covers $function
# Every BSON type as argument and result, the global functions, and the forms of a body.
given things
  { _id: 1, i: 5, d: 2.5, l: NumberLong("7"), big: NumberLong("4611686018427387905"), m: NumberDecimal("1.50"), s: "Héllo", n: null, b: true, a: [3, NumberLong("1"), { x: 2 }], o: { y: 1, "2": 2, "1": { z: 3 } }, t: { $date: { $numberLong: "1709212455016" } }, far: { $date: { $numberLong: "4611686018427387904" } }, id: ObjectId("65e08347f0f0f0f0f0f0f0f0"), ts: Timestamp(5, 3), bin: BinData(0, "YWJj"), uuid: BinData(4, "AAECAwQFBgcICQoLDA0ODw=="), re: { $regularExpression: { pattern: "a/b", options: "i" } }, code: { $code: "function() { return 1; }" }, scoped: { $code: "function() { return k; }", $scope: { k: 1 } }, min: MinKey, max: MaxKey, u: undefined, sym: { $symbol: "sym" }, ptr: { $dbPointer: { "$ref": "d.c", "$id": { "$oid": "000102030405060708090a0b" } } }, ref: { $ref: "c", $id: 1 }, nan: NaN, neg: -0.0 }
values
  { $function: { body: "function(x) { return x; }", args: ["$i"], lang: "js" } } -> 5.0
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$i"], lang: "js" } } -> ["number", "5", "5", "5", ""]
  { $function: { body: "function(x) { return x; }", args: ["$d"], lang: "js" } } -> 2.5
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$d"], lang: "js" } } -> ["number", "2.5", "2.5", "2.5", ""]
  { $function: { body: "function(x) { return x; }", args: ["$l"], lang: "js" } } -> NumberLong("7")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$l"], lang: "js" } } -> ["object", "NumberLong(7)", "NumberLong(7)", "{\"$numberLong\":\"7\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$big"], lang: "js" } } -> NumberLong("4611686018427387905")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$big"], lang: "js" } } -> ["object", "NumberLong(\"4611686018427387905\")", "NumberLong(\"4611686018427387905\")", "{\"$numberLong\":\"4611686018427387905\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$m"], lang: "js" } } -> NumberDecimal("1.50")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$m"], lang: "js" } } -> ["object", "NumberDecimal(\"1.50\")", "NumberDecimal(\"1.50\")", "{\"$numberDecimal\":\"1.50\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$s"], lang: "js" } } -> "Héllo"
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$s"], lang: "js" } } -> ["string", "Héllo", "\"Héllo\"", "\"Héllo\"", "0,1,2,3,4"]
  { $function: { body: "function(x) { return x; }", args: ["$n"], lang: "js" } } -> null
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$n"], lang: "js" } } -> ["object", "null", "null", "null", null]
  { $function: { body: "function(x) { return x; }", args: ["$b"], lang: "js" } } -> true
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$b"], lang: "js" } } -> ["boolean", "true", "true", "true", ""]
  { $function: { body: "function(x) { return x; }", args: ["$a"], lang: "js" } } -> [3.0, NumberLong("1"), { x: 2 }]
  { $function: { body: "function(x) { return x; }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3 } }
  differs Values in scripts
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$o"], lang: "js" } } -> ["object", "[object Object]", "{ \"1\" : { \"z\" : 3 }, \"2\" : 2, \"y\" : 1 }", "{\"1\":{\"z\":3},\"2\":2,\"y\":1}", "1,2,y"]
  { $function: { body: "function(x) { return x; }", args: ["$t"], lang: "js" } } -> { $date: { $numberLong: "1709212455016" } }
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$t"], lang: "js" } } -> ["object", "Thu Feb 29 2024 13:14:15 GMT+0000 (UTC)", "ISODate(\"2024-02-29T13:14:15.016Z\")", "\"2024-02-29T13:14:15.016Z\"", ""]
  { $function: { body: "function(x) { return x; }", args: ["$far"], lang: "js" } } -> { $date: { $numberLong: "0" } }
  { $function: { body: "function(x) { return x; }", args: ["$id"], lang: "js" } } -> ObjectId("65e08347f0f0f0f0f0f0f0f0")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$id"], lang: "js" } } -> ["object", "ObjectId(\"65e08347f0f0f0f0f0f0f0f0\")", "ObjectId(\"65e08347f0f0f0f0f0f0f0f0\")", "{\"$oid\":\"65e08347f0f0f0f0f0f0f0f0\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$ts"], lang: "js" } } -> Timestamp(5, 3)
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$ts"], lang: "js" } } -> ["object", "Timestamp(5, 3)", "Timestamp(5, 3)", "{\"$timestamp\":{\"t\":5,\"i\":3}}", "t,i"]
  { $function: { body: "function(x) { return x; }", args: ["$bin"], lang: "js" } } -> BinData(0, "YWJj")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$bin"], lang: "js" } } -> ["object", "BinData(0,\"YWJj\")", "BinData(0,\"YWJj\")", "{\"$binary\":\"YWJj\",\"$type\":\"00\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$uuid"], lang: "js" } } -> BinData(4, "AAECAwQFBgcICQoLDA0ODw==")
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$uuid"], lang: "js" } } -> ["object", "UUID(\"00010203-0405-0607-0809-0a0b0c0d0e0f\")", "UUID(\"00010203-0405-0607-0809-0a0b0c0d0e0f\")", "{\"$binary\":\"AAECAwQFBgcICQoLDA0ODw==\",\"$type\":\"04\"}", ""]
  differs Values in scripts
  { $function: { body: "function(x) { return x; }", args: ["$re"], lang: "js" } } -> { $regularExpression: { pattern: "a/b", options: "i" } }
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$re"], lang: "js" } } -> ["object", "/a\\/b/i", "/a\\/b/i", "{\"$regex\":\"a\\\\/b\",\"$options\":\"i\"}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$code"], lang: "js" } } -> { $code: "function() { return 1; }" }
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$code"], lang: "js" } } -> ["function", "function() { return 1; }", "function() { return 1; }", undefined, ""]
  { $function: { body: "function(x) { return x; }", args: ["$scoped"], lang: "js" } } -> { $code: "function() { return k; }" }
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$scoped"], lang: "js" } } -> ["function", "function() { return k; }", "function() { return k; }", undefined, ""]
  { $function: { body: "function(x) { return x; }", args: ["$min"], lang: "js" } } -> MinKey
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$min"], lang: "js" } } -> ["function", "[object MinKey]", "{ \"$minKey\" : 1 }", "{\"$minKey\":1}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$max"], lang: "js" } } -> MaxKey
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$max"], lang: "js" } } -> ["function", "[object MaxKey]", "{ \"$maxKey\" : 1 }", "{\"$maxKey\":1}", ""]
  { $function: { body: "function(x) { return x; }", args: ["$u"], lang: "js" } } -> null
  differs Values in scripts
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$u"], lang: "js" } } -> ["object", "null", "null", "null", null]
  { $function: { body: "function(x) { return x; }", args: ["$sym"], lang: "js" } } -> "sym"
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$sym"], lang: "js" } } -> ["string", "sym", "\"sym\"", "\"sym\"", "0,1,2"]
  { $function: { body: "function(x) { return x; }", args: ["$ptr"], lang: "js" } } -> { ns: "d.c", id: ObjectId("000102030405060708090a0b") }
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$ptr"], lang: "js" } } -> ["object", "DBPointer(\"d.c\", ObjectId(\"000102030405060708090a0b\"))", "DBPointer(\"d.c\", ObjectId(\"000102030405060708090a0b\"))", "{\"ns\":\"d.c\",\"id\":{\"$oid\":\"000102030405060708090a0b\"}}", "ns,id"]
  { $function: { body: "function(x) { return x; }", args: ["$ref"], lang: "js" } } -> { $ref: "c", $id: 1 }
  { $function: { body: "function(x) { return x; }", args: ["$nan"], lang: "js" } } -> NaN
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$nan"], lang: "js" } } -> ["number", "NaN", "NaN", "null", NaN]
  { $function: { body: "function(x) { return x; }", args: ["$neg"], lang: "js" } } -> -0.0
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$neg"], lang: "js" } } -> ["number", "0", "0", "0", -0.0]
  { $function: { body: "function(x) { return x; }", args: ["$gone"], lang: "js" } } -> null
  { $function: { body: "function(x) { return [typeof x, String(x), tojson(x), JSON.stringify(x), x && Object.keys(x).join()]; }", args: ["$gone"], lang: "js" } } -> ["object", "null", "null", "null", null]
  { $function: { body: "function(x) { return x; }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3 } }
  { $function: { body: "function(x) { return { w: x }; }", args: ["$o"], lang: "js" } } -> { w: { y: 1, "2": 2, "1": { z: 3 } } }
  { $function: { body: "function(x) { return (x.k = 1, x); }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3 }, k: 1.0 }
  { $function: { body: "function(x) { return (x.y = 1, x); }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3 } }
  { $function: { body: "function(x) { return (delete x.y, x); }", args: ["$o"], lang: "js" } } -> { "2": 2, "1": { z: 3 } }
  { $function: { body: "function(x) { return (x[1].q = 1, x); }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3, q: 1.0 } }
  { $function: { body: "function(x) { return (x.push(1), x); }", args: ["$a"], lang: "js" } } -> [3.0, NumberLong("1"), { x: 2 }, 1.0]
  { $function: { body: "function(x) { return (x.y, x[1].z, x); }", args: ["$o"], lang: "js" } } -> { y: 1, "2": 2, "1": { z: 3 } }
  { $function: { body: "function(x) { return x; }", args: [{ p: "$i", q: ["$i"], r: { s: "$i" } }], lang: "js" } } -> { p: 5, q: [5], r: { s: 5 } }
  { $function: { body: "function(x) { return x; }", args: [[{ p: "$i" }]], lang: "js" } } -> [{ p: 5 }]
  { $function: { body: "function(x) { return (x.z = 1, x); }", args: [{ p: "$i", q: ["$i"], r: { s: "$i" } }], lang: "js" } } -> { p: 5, q: [5.0], r: { s: 5 }, z: 1.0 }
  { $function: { body: "function() { return 1; }", args: [], lang: "js" } } -> 1.0
  { $function: { body: "function() { return 1.5; }", args: [], lang: "js" } } -> 1.5
  { $function: { body: "function() { return 2147483648; }", args: [], lang: "js" } } -> 2147483648.0
  { $function: { body: "function() { return -0; }", args: [], lang: "js" } } -> -0.0
  { $function: { body: "function() { return undefined; }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return [undefined, , 1]; }", args: [], lang: "js" } } -> [undefined, 1.0]
  { $function: { body: "function() { return { a: undefined }; }", args: [], lang: "js" } } -> { a: undefined }
  { $function: { body: "function() { return { b: 1, _id: 2 }; }", args: [], lang: "js" } } -> { _id: 2.0, b: 1.0 }
  { $function: { body: "function() { return { a: { b: 1, _id: 2 } }; }", args: [], lang: "js" } } -> { a: { b: 1.0, _id: 2.0 } }
  { $function: { body: "function() { return function() { return 1; }; }", args: [], lang: "js" } } -> { $code: "function() { return 1; }" }
  { $function: { body: "function() { return () => 1; }", args: [], lang: "js" } } -> { $code: "() => 1" }
  { $function: { body: "function() { return Symbol(\"a\"); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return 10n; }", args: [], lang: "js" } } -> fails BadValue
  differs Values in scripts
  { $function: { body: "function() { return new Map([[1, 2]]); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return new Error(\"a\"); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return new Number(1); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return new String(\"ab\"); }", args: [], lang: "js" } } -> { "0": "a", "1": "b" }
  { $function: { body: "function() { return new Boolean(true); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return new Uint8Array(2); }", args: [], lang: "js" } } -> { "0": 0.0, "1": 0.0 }
  { $function: { body: "function() { return new Date(NaN); }", args: [], lang: "js" } } -> { $date: { $numberLong: "0" } }
  { $function: { body: "function() { return new Date(5); }", args: [], lang: "js" } } -> { $date: { $numberLong: "5" } }
  differs Values in scripts
  { $function: { body: "function() { return /a\\/b/gi; }", args: [], lang: "js" } } -> { $regularExpression: { pattern: "a\\/b", options: "gi" } }
  { $function: { body: "function() { return \"a\\0b\"; }", args: [], lang: "js" } } -> "a\u0000b"
  { $function: { body: "function() { return \"\\ud800\"; }", args: [], lang: "js" } } -> "�"
  { $function: { body: "function() { return { \"a\\0b\": 1 }; }", args: [], lang: "js" } } -> fails Location16985
  { $function: { body: "function() { return { \"a.b\": 1, $c: 2 }; }", args: [], lang: "js" } } -> { "a.b": 1.0, $c: 2.0 }
  { $function: { body: "function() { return Object.create({ a: 1 }); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return { get a() { return 1; } }; }", args: [], lang: "js" } } -> { a: 1.0 }
  { $function: { body: "function() { return (function() { var a = {}; a.a = a; return a; })(); }", args: [], lang: "js" } } -> fails Location17279
  { $function: { body: "function() { return typeof this; }", args: [], lang: "js" } } -> "object"
  { $function: { body: "function() { return Object.keys(this).sort().join(); }", args: [], lang: "js" } } -> ""
  { $function: { body: "function() { return NumberInt(3); }", args: [], lang: "js" } } -> 3
  { $function: { body: "function() { return NumberInt(\"3\"); }", args: [], lang: "js" } } -> 3
  { $function: { body: "function() { return NumberInt(3.9); }", args: [], lang: "js" } } -> 3
  { $function: { body: "function() { return NumberInt(); }", args: [], lang: "js" } } -> 0
  { $function: { body: "function() { return NumberInt(3) + 1; }", args: [], lang: "js" } } -> 4.0
  { $function: { body: "function() { return String(NumberInt(3)); }", args: [], lang: "js" } } -> "NumberInt(3)"
  { $function: { body: "function() { return NumberInt(3).toNumber(); }", args: [], lang: "js" } } -> 3.0
  { $function: { body: "function() { return NumberLong(3); }", args: [], lang: "js" } } -> NumberLong("3")
  { $function: { body: "function() { return NumberLong(\"9223372036854775807\"); }", args: [], lang: "js" } } -> NumberLong("9223372036854775807")
  { $function: { body: "function() { return NumberLong(\"x\"); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return NumberLong(1.5); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return NumberLong(1e30); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return NumberLong(); }", args: [], lang: "js" } } -> NumberLong("0")
  { $function: { body: "function() { return NumberLong(3) + 1; }", args: [], lang: "js" } } -> 4.0
  { $function: { body: "function() { return NumberLong(3) == 3; }", args: [], lang: "js" } } -> true
  { $function: { body: "function() { return NumberLong(3) === 3; }", args: [], lang: "js" } } -> false
  { $function: { body: "function() { return NumberLong(3).toNumber(); }", args: [], lang: "js" } } -> 3.0
  { $function: { body: "function() { return NumberLong(3).floatApprox; }", args: [], lang: "js" } } -> 3.0
  { $function: { body: "function() { return [NumberLong(\"4611686018427387905\").top, NumberLong(\"4611686018427387905\").bottom, NumberLong(3).top, NumberLong(3).exactValueString]; }", args: [], lang: "js" } } -> [1073741824.0, 1.0, 0.0, "3"]
  { $function: { body: "function() { return NumberLong(3).compare(NumberLong(4)); }", args: [], lang: "js" } } -> -1.0
  { $function: { body: "function() { return String(NumberLong(3000000000)); }", args: [], lang: "js" } } -> "NumberLong(\"3000000000\")"
  { $function: { body: "function() { return NumberDecimal(\"1.10\"); }", args: [], lang: "js" } } -> NumberDecimal("1.10")
  { $function: { body: "function() { return NumberDecimal(1.1); }", args: [], lang: "js" } } -> NumberDecimal("1.10000000000000")
  { $function: { body: "function() { return NumberDecimal(2); }", args: [], lang: "js" } } -> NumberDecimal("2.00000000000000")
  { $function: { body: "function() { return NumberDecimal(); }", args: [], lang: "js" } } -> NumberDecimal("0")
  { $function: { body: "function() { return NumberDecimal(\"x\"); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return NumberDecimal(\"1\") + 1; }", args: [], lang: "js" } } -> "NumberDecimal(\"1\")1"
  { $function: { body: "function() { return ObjectId(\"65e08347f0f0f0f0f0f0f0f0\").str; }", args: [], lang: "js" } } -> "65e08347f0f0f0f0f0f0f0f0"
  { $function: { body: "function() { return ObjectId(\"65e08347f0f0f0f0f0f0f0f0\").getTimestamp(); }", args: [], lang: "js" } } -> { $date: { $numberLong: "1709212487000" } }
  { $function: { body: "function() { return ObjectId(\"65e08347f0f0f0f0f0f0f0f0\").equals(ObjectId(\"65e08347f0f0f0f0f0f0f0f0\")); }", args: [], lang: "js" } } -> true
  { $function: { body: "function() { return ObjectId(\"65e08347f0f0f0f0f0f0f0f0\") + \"\"; }", args: [], lang: "js" } } -> "65e08347f0f0f0f0f0f0f0f0"
  { $function: { body: "function() { return ObjectId(\"x\"); }", args: [], lang: "js" } } -> fails Location10448
  { $function: { body: "function() { return ObjectId().str.length; }", args: [], lang: "js" } } -> 24.0
  { $function: { body: "function() { return new ObjectId() instanceof ObjectId; }", args: [], lang: "js" } } -> true
  { $function: { body: "function() { return ISODate(\"2024-02-29\"); }", args: [], lang: "js" } } -> { $date: { $numberLong: "1709164800000" } }
  { $function: { body: "function() { return ISODate(\"2024-02-29T13:14:15.016+01:00\"); }", args: [], lang: "js" } } -> { $date: { $numberLong: "1709208855016" } }
  { $function: { body: "function() { return ISODate(\"20240229T1314\"); }", args: [], lang: "js" } } -> { $date: { $numberLong: "1709212440000" } }
  { $function: { body: "function() { return ISODate(\"x\"); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return Timestamp(1, 2); }", args: [], lang: "js" } } -> Timestamp(1, 2)
  { $function: { body: "function() { return Timestamp(); }", args: [], lang: "js" } } -> Timestamp(0, 0)
  { $function: { body: "function() { return Timestamp(1); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return Timestamp(-1, 2); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return [Timestamp(1, 2).t, Timestamp(1, 2).i, Timestamp(1, 2).getTime(), Timestamp(1, 2).getInc()]; }", args: [], lang: "js" } } -> [1.0, 2.0, 1.0, 2.0]
  { $function: { body: "function() { return BinData(0, \"YWJj\"); }", args: [], lang: "js" } } -> BinData(0, "YWJj")
  { $function: { body: "function() { return BinData(300, \"YWJj\"); }", args: [], lang: "js" } } -> fails BadValue
  { $function: { body: "function() { return BinData(0, \"!\"); }", args: [], lang: "js" } } -> fails Location10270
  { $function: { body: "function() { return [BinData(5, \"YWJj\").type, BinData(0, \"YWJj\").len, BinData(0, \"YWJj\").hex(), BinData(0, \"YWJj\").base64(), BinData(0, \"YWJj\").length(), BinData(0, \"YWJj\").subtype()]; }", args: [], lang: "js" } } -> [5.0, 3.0, "616263", "YWJj", 3.0, 0.0]
  { $function: { body: "function() { return HexData(0, \"6162\"); }", args: [], lang: "js" } } -> BinData(0, "YWI=")
  { $function: { body: "function() { return UUID(\"00010203-0405-0607-0809-0a0b0c0d0e0f\"); }", args: [], lang: "js" } } -> BinData(4, "AAECAwQFBgcICQoLDA0ODw==")
  { $function: { body: "function() { return UUID().len; }", args: [], lang: "js" } } -> 16.0
  { $function: { body: "function() { return MD5(\"000102030405060708090a0b0c0d0e0f\"); }", args: [], lang: "js" } } -> BinData(5, "AAECAwQFBgcICQoLDA0ODw==")
  { $function: { body: "function() { return MinKey; }", args: [], lang: "js" } } -> MinKey
  { $function: { body: "function() { return MaxKey(); }", args: [], lang: "js" } } -> MaxKey
  { $function: { body: "function() { return new MinKey(); }", args: [], lang: "js" } } -> MinKey
  { $function: { body: "function() { return DBRef(\"c\", 1); }", args: [], lang: "js" } } -> { $ref: "c", $id: 1.0 }
  { $function: { body: "function() { return DBRef(\"c\", 1, \"d\"); }", args: [], lang: "js" } } -> { $ref: "c", $id: 1.0, $db: "d" }
  { $function: { body: "function() { return new DBPointer(\"d.c\", ObjectId(\"65e08347f0f0f0f0f0f0f0f0\")); }", args: [], lang: "js" } } -> { ns: "d.c", id: ObjectId("65e08347f0f0f0f0f0f0f0f0") }
  { $function: { body: "function() { return Code(\"f\"); }", args: [], lang: "js" } } -> { code: "f" }
  { $function: { body: "function() { return new Code(\"f\", { a: 1 }); }", args: [], lang: "js" } } -> { code: "f", scope: { a: 1.0 } }
  { $function: { body: "function() { return hex_md5(\"abc\"); }", args: [], lang: "js" } } -> "900150983cd24fb0d6963f7d28e17f72"
  { $function: { body: "function() { return hex_md5(1); }", args: [], lang: "js" } } -> fails Location10261
  { $function: { body: "function() { return Array.sum([1, 2]); }", args: [], lang: "js" } } -> 3.0
  { $function: { body: "function() { return Array.sum([]); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return Array.sum([\"a\", \"b\"]); }", args: [], lang: "js" } } -> "ab"
  { $function: { body: "function() { return Array.avg([1, 2]); }", args: [], lang: "js" } } -> 1.5
  { $function: { body: "function() { return Array.stdDev([1, 2, 3]); }", args: [], lang: "js" } } -> 0.816496580927726
  { $function: { body: "function() { return Array.contains([1], 1); }", args: [], lang: "js" } } -> true
  { $function: { body: "function() { return Array.unique([1, 1, 2]); }", args: [], lang: "js" } } -> [1.0, 2.0]
  { $function: { body: "function() { return Object.bsonsize({ a: 1 }); }", args: [], lang: "js" } } -> 16.0
  { $function: { body: "function() { return Object.extend({ a: 1 }, { b: 2 }); }", args: [], lang: "js" } } -> { a: 1.0, b: 2.0 }
  { $function: { body: "function() { return Object.merge({ a: 1 }, { b: 2 }); }", args: [], lang: "js" } } -> { a: 1.0, b: 2.0 }
  { $function: { body: "function() { return Object.keySet({ a: 1 }); }", args: [], lang: "js" } } -> ["a"]
  { $function: { body: "function() { return bsonWoCompare({ a: 1 }, { a: 2 }); }", args: [], lang: "js" } } -> -1.0
  { $function: { body: "function() { return bsonBinaryEqual({ a: 1 }, { a: 1 }); }", args: [], lang: "js" } } -> true
  { $function: { body: "function() { return [isNumber(1), isNumber(NumberInt(1)), isObject(null), isObject([]), isString(\"a\")]; }", args: [], lang: "js" } } -> [true, false, true, true, true]
  { $function: { body: "function() { return tojson({ a: [1, \"x\\n\", {}], b: { c: null } }); }", args: [], lang: "js" } } -> "{ \"a\" : [ 1, \"x\\n\", { } ], \"b\" : { \"c\" : null } }"
  { $function: { body: "function() { return tojson({ a: [1, 2], b: { c: [] } }, \"\", true); }", args: [], lang: "js" } } -> "{ \"a\" : [ 1, 2 ], \"b\" : { \"c\" : [ ] } }"
  { $function: { body: "function() { return tojsononeline({ a: [1, 2] }); }", args: [], lang: "js" } } -> "{  \"a\" : [ 1, 2 ] }"
  { $function: { body: "function() { return tojsonObject({ a: 1 }); }", args: [], lang: "js" } } -> "{\n\t\"a\" : 1\n}"
  { $function: { body: "function() { return tojson({ aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa: 1, bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb: [1, { c: 2 }] }); }", args: [], lang: "js" } } -> "{\n\t\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\" : 1,\n\t\"bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb\" : [\n\t\t1,\n\t\t{\n\t\t\t\"c\" : 2\n\t\t}\n\t]\n}"
  { $function: { body: "function() { return print(\"a\"); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return printjson({}); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return printjsononeline({}); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return assert(true); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return assert(false); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return assert.eq(1, 2); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return doassert(\"a\"); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return sleep(1); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return gc(); }", args: [], lang: "js" } } -> null
  { $function: { body: "function() { return typeof emit; }", args: [], lang: "js" } } -> "undefined"
  { $function: { body: "function() { return typeof db; }", args: [], lang: "js" } } -> "undefined"
  { $function: { body: "function() { return typeof obj; }", args: [], lang: "js" } } -> "undefined"
  { $function: { body: "function() { return typeof setTimeout; }", args: [], lang: "js" } } -> "undefined"
  { $function: { body: "function() { return typeof console; }", args: [], lang: "js" } } -> "undefined"
  { $function: { body: "function() { return new Date(0).getHours(); }", args: [], lang: "js" } } -> 0.0
  { $function: { body: "function() { return String(new Date(0)); }", args: [], lang: "js" } } -> "Thu Jan 01 1970 00:00:00 GMT+0000 (UTC)"
  { $function: { body: "function() { return eval(\"1 + 1\"); }", args: [], lang: "js" } } -> 2.0
  { $function: { body: "function() { return \" a \".ltrim(); }", args: [], lang: "js" } } -> "a "
  { $function: { body: "function() { return \"ab\".contains(\"a\"); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return \"a\".pad(3, true, \"x\"); }", args: [], lang: "js" } } -> "axx"
  { $function: { body: "function() { return RegExp.escape(\"a.b\"); }", args: [], lang: "js" } } -> "a\\.b"
  { $function: { body: "function() { return (5).zeroPad(3); }", args: [], lang: "js" } } -> "005"
  { $function: { body: "function() { return nope; }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return null.a; }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return (function f() { return f() + 1; })(); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return (function() { throw 5; })(); }", args: [], lang: "js" } } -> fails UnknownError
  { $function: { body: "function() { return (function() { var e = new Error(\"a\"); e.code = 11000; throw e; })(); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return (function() { throw { code: 2 }; })(); }", args: [], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "function() { return Promise.resolve(1); }", args: [], lang: "js" } } -> {}
  { $function: { body: "function() { return (function() { var a = 1; for (var i = 0; i < 160; i++) a = [a]; return a; })(); }", args: [], lang: "js" } } -> fails Location17279
  { $function: { body: "function() { return (function() { var a = 1; for (var i = 0; i < 140; i++) a = [a]; return a; })().length; }", args: [], lang: "js" } } -> 1.0
  { $function: { body: "return 1", args: [2], lang: "js" } } -> 1.0
  { $function: { body: "1 + 1", args: [2], lang: "js" } } -> 2.0
  { $function: { body: "x => x", args: [2], lang: "js" } } -> { $code: "x => x" }
  { $function: { body: "(x) => x", args: [2], lang: "js" } } -> { $code: "(x) => x" }
  { $function: { body: "function f(x) { return x; };", args: [2], lang: "js" } } -> 2.0
  differs Where scripts run
  { $function: { body: " /* c */ function(x) { return x; } // d", args: [2], lang: "js" } } -> 2.0
  { $function: { body: "function() {", args: [2], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: "", args: [2], lang: "js" } } -> fails JSInterpreterFailure
  { $function: { body: { $code: "function() { return 1; }" }, args: [2], lang: "js" } } -> 1.0
  { $function: { body: { $code: "function() { return k; }", $scope: { k: 1 } }, args: [2], lang: "js" } } -> fails Location31262
  { $function: { body: 5, args: [2], lang: "js" } } -> fails Location31262
  { $function: { body: "$s", args: [2], lang: "js" } } -> fails Location31432
  { $function: { body: null, args: [2], lang: "js" } } -> fails Location31262
  { $function: { body: { $concat: ["function() ", "{ return 1; }"] }, args: [2], lang: "js" } } -> fails Location31432
  { $function: { body: { $literal: "function() { return 1; }" }, args: [2], lang: "js" } } -> 1.0
  { $function: { body: "function() { return 1; }()", args: [2], lang: "js" } } -> fails Location10232
  { $function: { body: "function() { k = 1; with ({ j: 010 }) return k + j; }", args: [2], lang: "js" } } -> 9.0
  { $function: { body: "async function() { return 1; }", args: [2], lang: "js" } } -> {}
  { $function: { body: "function() { return arguments.length; }", args: [2], lang: "js" } } -> 1.0
  { $function: { body: "function() { return 1; }; 2", args: [2], lang: "js" } } -> fails JSInterpreterFailure
  { $function: 1 } -> fails Location31260
  { $function: {} } -> fails Location31261
  { $function: { body: "function(x) { return x; }" } } -> fails Location31263
  { $function: { body: "function(x) { return x; }", args: [] } } -> fails Location31418
  { $function: { body: "function(x) { return x; }", lang: "js" } } -> fails Location31263
  { $function: { body: "function(x) { return x; }", args: [], lang: "py" } } -> fails Location31419
  { $function: { body: "function(x) { return x; }", args: [], lang: 1 } } -> fails Location31419
  { $function: { body: "function(x) { return x; }", args: 1, lang: "js" } } -> fails Location31266
  { $function: { body: "function(x) { return x; }", args: "$a", lang: "js" } } -> 3.0
  { $function: { body: "function(x) { return x; }", args: null, lang: "js" } } -> fails Location31266
  { $function: { body: "function(x) { return x; }", args: [], lang: "js", x: 1 } } -> null
  { $cond: [false, { $function: { body: "function() {", args: [], lang: "js" } }, 1] } -> 1
  { $function: { body: "function(x) { return { a: x }; }", args: [{ y: ["$i"] }], lang: "js" } } -> { a: { y: [5.0] } }
  { $function: { body: "function() { return tojson(new Date(0)); }", args: [], lang: "js" } } -> "ISODate(\"1970-01-01T00:00:00Z\")"
