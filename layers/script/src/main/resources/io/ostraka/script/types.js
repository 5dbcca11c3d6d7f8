// The BSON types. This file, helpers.js and runtime.js form one module, so a script sees only what is assigned to globalThis.

const toJsonText = JSON.stringify;

// Interpreter replaces the code of this built-in function, which scripts cannot reach: host(name, ...arguments) calls Realm.
const host = queueMicrotask;

// The value of a wrapper, and the method that returns its token for TokenReader.
const VALUE = Symbol('value');
const ENCODE = Symbol('encode');

const BAD_VALUE = 2;
const errorCodes = new WeakMap();

function fail(code, message) {
  const error = new Error(message);
  errorCodes.set(error, code);
  throw error;
}

// Tests a text without changing RegExp.$1 and its like.
const nativeExec = RegExp.prototype.exec;
function matches(pattern, text) {
  return nativeExec.call(pattern, text) !== null;
}

function defineHidden(object, members) {
  for (const key of Reflect.ownKeys(members)) {
    Object.defineProperty(object, key, { ...Object.getOwnPropertyDescriptor(members, key), enumerable: false });
  }
}

// Defines a constructor that also works without `new`.
function defineType(type, members) {
  defineHidden(type.prototype, { tojson() { return this.toString(); }, ...members });
  globalThis[type.name] = type;
}

function wrap(type, value) {
  return { __proto__: type.prototype, [VALUE]: value };
}

function NumberInt(value = 0) {
  return wrap(NumberInt, value | 0);
}
defineType(NumberInt, {
  valueOf() { return this[VALUE]; },
  toNumber() { return this[VALUE]; },
  toJSON() { return this[VALUE]; },
  toString() { return `NumberInt(${this[VALUE]})`; },
  [ENCODE]() { return `i${this[VALUE]};`; },
});

// The value is a string of digits.
function NumberLong(value = 0) {
  const given = value instanceof NumberLong ? value[VALUE] : value;
  const valid = typeof given === 'string' ? matches(/^[-+]?\d{1,40}$/, given) : Number.isInteger(Number(given));
  const exact = valid ? BigInt(typeof given === 'object' ? Number(given) : given) : undefined;
  if (!valid || BigInt.asIntN(64, exact) !== exact) {
    fail(BAD_VALUE, `NumberLong needs a 64-bit integer, not ${given}`);
  }
  return wrap(NumberLong, String(exact));
}
defineType(NumberLong, {
  valueOf() { return +this[VALUE]; },
  toNumber() { return +this[VALUE]; },
  toJSON() { return { $numberLong: this[VALUE] }; },
  toString() { return Math.abs(this) < 2 ** 31 ? `NumberLong(${this[VALUE]})` : `NumberLong("${this[VALUE]}")`; },
  compare(other) { return Math.sign(Number(BigInt(this[VALUE]) - BigInt(NumberLong(other)[VALUE]))); },
  [ENCODE]() { return `l${this[VALUE]};`; },
});
defineHidden(NumberLong.prototype, {
  get floatApprox() { return +this[VALUE]; },
  get exactValueString() { return this[VALUE]; },
  get top() { return Number(BigInt.asUintN(32, BigInt(this[VALUE]) >> 32n)); },
  get bottom() { return Number(BigInt.asUintN(32, BigInt(this[VALUE]))); },
});

// A double has 15 significant digits, as in MongoDB.
function NumberDecimal(value = '0') {
  const text = typeof value === 'number' && value !== 0 ? value.toPrecision(15) : String(value?.[VALUE] ?? value);
  return wrap(NumberDecimal, host('decimal', text));
}
defineType(NumberDecimal, {
  toJSON() { return { $numberDecimal: this[VALUE] }; },
  toString() { return `NumberDecimal("${this[VALUE]}")`; },
  [ENCODE]() { return `m${this[VALUE]};`; },
});

function ObjectId(value = host('objectId')) {
  const hex = value instanceof ObjectId ? value[VALUE] : String(value);
  if (hex.length !== 24) fail(10448, 'invalid object id: length');
  if (!matches(/^[0-9a-f]*$/i, hex)) fail(10430, 'invalid object id: not hex');
  return wrap(ObjectId, hex.toLowerCase());
}
defineType(ObjectId, {
  isObjectId: true,
  valueOf() { return this[VALUE]; },
  equals(other) { return this[VALUE] === other?.str; },
  getTimestamp() { return new Date(parseInt(this[VALUE].slice(0, 8), 16) * 1000); },
  toJSON() { return { $oid: this[VALUE] }; },
  toString() { return `ObjectId("${this[VALUE]}")`; },
  [ENCODE]() { return `o${this[VALUE]};`; },
});
defineHidden(ObjectId.prototype, { get str() { return this[VALUE]; } });

function Timestamp(...parts) {
  if (parts.length !== 0 && parts.length !== 2) fail(BAD_VALUE, 'Timestamp needs 0 or 2 arguments');
  if (!parts.every(part => typeof part === 'number' && part >= 0 && part < 2 ** 32)) {
    fail(BAD_VALUE, 'The arguments of Timestamp must be numbers from 0 to 4294967295');
  }
  return { __proto__: Timestamp.prototype, t: parts[0] >>> 0, i: parts[1] >>> 0 };
}
defineType(Timestamp, {
  getTime() { return this.t; },
  getInc() { return this.i; },
  toJSON() { return { $timestamp: { t: this.t, i: this.i } }; },
  toString() { return `Timestamp(${this.t}, ${this.i})`; },
  [ENCODE]() { return `T${this.t >>> 0};${this.i >>> 0};`; },
});

function BinData(type, base64) {
  if (!Number.isInteger(type) || type < 0 || type > 255) {
    fail(BAD_VALUE, 'BinData subtype must be a Number between 0 and 255 inclusive');
  }
  if (typeof base64 !== 'string' || base64.length % 4 !== 0 || !matches(/^[A-Za-z0-9+/]*={0,2}$/, base64)) {
    fail(10270, 'invalid base64');
  }
  return wrap(BinData, { type, base64 });
}
defineType(BinData, {
  base64() { return this[VALUE].base64; },
  hex() { return this.base64() && host('toHex', this.base64()); },
  subtype() { return this.type; },
  length() { return this.len; },
  toJSON() { return { $binary: this.base64(), $type: this.type.toString(16).padStart(2, '0') }; },
  toString() {
    return this.type === 4 && this.len === 16
      ? `UUID("${this.hex().replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}")`
      : `BinData(${this.type},"${this.base64()}")`;
  },
  [ENCODE]() { return `b${this.type};${this.base64()};`; },
});
defineHidden(BinData.prototype, {
  get type() { return this[VALUE].type; },
  get len() { return Math.floor(this.base64().replaceAll('=', '').length * 3 / 4); },
});

function HexData(type, hex) {
  if (typeof hex !== 'string' || hex.length % 2 !== 0 || !matches(/^[0-9a-f]*$/i, hex)) {
    fail(BAD_VALUE, 'Invalid hex string');
  }
  return BinData(type, hex && host('toBase64', hex));
}

function sixteenBytes(name, type, hex) {
  if (hex.length !== 32) fail(BAD_VALUE, `${name} needs 32 hexadecimal digits`);
  return HexData(type, hex);
}

globalThis.HexData = HexData;
globalThis.UUID = function UUID(text = host('uuid')) { return sixteenBytes('UUID', 4, String(text).replaceAll('-', '')); };
globalThis.MD5 = function MD5(hex) { return sixteenBytes('MD5', 5, String(hex)); };

// Each bound is a function that returns itself.
function defineBound(name, field, token) {
  const bound = function () { return bound; };
  defineHidden(bound, {
    toJSON() { return { [field]: 1 }; },
    tojson() { return `{ "${field}" : 1 }`; },
    toString() { return `[object ${name}]`; },
    [Symbol.hasInstance](value) { return value === bound; },
    [ENCODE]() { return token; },
  });
  return globalThis[name] = bound;
}
const MinKey = defineBound('MinKey', '$minKey', '<');
const MaxKey = defineBound('MaxKey', '$maxKey', '>');

// As in MongoDB, the last three types are returned as documents.
function DBRef($ref, $id, $db) {
  return { __proto__: DBRef.prototype, $ref, $id, ...($db === undefined ? {} : { $db }) };
}
defineType(DBRef, {
  getCollection() { return this.$ref; },
  getRef() { return this.$ref; },
  getId() { return this.$id; },
  getDb() { return this.$db; },
  toString() { return `DBRef(${Object.values(this).map(value => tojson(value)).join(', ')})`; },
});

function DBPointer(ns, id) {
  return { __proto__: DBPointer.prototype, ns, id };
}
defineType(DBPointer, {
  getCollection() { return this.ns; },
  getId() { return this.id; },
  toString() { return `DBPointer(${tojson(this.ns)}, ${tojson(this.id)})`; },
});

function Code(code = '', scope) {
  return { __proto__: Code.prototype, code: String(code), ...(scope === undefined ? {} : { scope }) };
}
defineType(Code, {
  toString() { return `Code(${tojson({ ...this })})`; },
});

const ISO_DATE = /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ](\d\d)(?::?(\d\d)(?::?(\d\d(?:\.\d+)?))?)?(?:Z|([-+])(\d\d):?(\d\d)?)?)?$/;

globalThis.ISODate = function ISODate(text) {
  if (!text) return new Date();
  const match = ISO_DATE.exec(text);
  if (!match) throw new Error(`invalid ISO date: ${text}`);
  const [, year, month, day, hours = 0, minutes = 0, seconds = 0, sign, zoneHours = 0, zoneMinutes = 0] = match;
  const offset = (sign === '-' ? -1 : 1) * (zoneHours * 60 + +zoneMinutes);
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hours, minutes - offset, 0, Math.round(seconds * 1000));
  return date;
};
