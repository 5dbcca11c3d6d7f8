// The global functions that MongoDB gives to scripts, besides its types.

const MAX_ONE_LINE = 80;

function formatMembers(open, members, close, indent, oneLine) {
  if (members.length === 0) return oneLine || open === '[' ? `${open} ${close}` : `${open}\n${indent}${close}`;
  return oneLine
    ? `${open} ${indent}${members.join(`, ${indent}`)} ${close}`
    : `${open}\n${indent}\t${members.join(`,\n${indent}\t`)}\n${indent}${close}`;
}

function formatObject(object, indent = '', oneLine = false) {
  const inner = oneLine ? '' : `${indent}\t`;
  return Array.isArray(object)
    ? formatMembers('[', Array.from(object, value => format(value, inner, oneLine)), ']', indent, oneLine)
    : formatMembers(
      '{', Object.keys(object).map(key => `"${key}" : ${format(object[key], inner, oneLine)}`), '}', indent, oneLine);
}

function format(value, indent, oneLine) {
  if (typeof value === 'string') return toJsonText(value);
  if (typeof value?.tojson === 'function') return value.tojson();
  if (value instanceof Date) return `ISODate("${String(value.toJSON()).replace('.000Z', 'Z')}")`;
  return typeof value !== 'object' || value === null || value instanceof RegExp
    ? String(value)
    : formatObject(value, indent, oneLine);
}

// A short value takes one line, unless the caller decides.
function tojson(value, indent = '', oneLine) {
  const text = format(value, indent, oneLine);
  return typeof value === 'object' && oneLine === undefined && indent === '' && text.length < MAX_ONE_LINE
    ? text.replace(/[\t\n]+/g, ' ')
    : text;
}

function doassert(message) {
  throw new Error(typeof message === 'function' ? message() : message);
}

function assert(condition, message) {
  if (!condition) doassert(message === undefined ? 'assert failed' : `assert failed : ${message}`);
}

// Output is discarded, so that a script cannot fill the log.
function print() {}

Object.assign(globalThis, {
  assert,
  doassert,
  tojson,
  tojsonObject: formatObject,
  tojsononeline: value => tojson(value, ' ', true),
  print,
  printjson: print,
  printjsononeline: print,
  gc() {},
  version: () => host('version'),
  isNumber: value => typeof value === 'number',
  isObject: value => typeof value === 'object',
  isString: value => typeof value === 'string',
  sleep(millis) {
    if (typeof millis !== 'number') throw new TypeError('sleep takes a single numeric argument');
    host('sleep', millis);
  },
  hex_md5(text) {
    if (typeof text !== 'string') fail(10261, 'hex_md5 takes a single string argument');
    return host('md5', text);
  },
  bsonWoCompare: (one, other) => +host('compare', one, other),
  bsonBinaryEqual: (one, other) => host('equal', one, other) === 'true',
});

// The built-in generator would start from the same state in every sandbox.
Math.random = () => +host('random');

defineHidden(Array, {
  sum: values => values.length === 0 ? null : values.reduce((sum, value) => sum + value),
  avg: values => values.length === 0 ? null : Array.sum(values) / values.length,
  stdDev(values) {
    const mean = Array.avg(values);
    return Math.sqrt(Array.avg(values.map(value => (value - mean) ** 2)));
  },
  contains: (values, wanted) => values.some(value => value == wanted),
  unique: values => values.filter((value, index) => values.findIndex(other => other == value) === index),
});

defineHidden(Object, {
  bsonsize: object => object === null ? 0 : +host('size', object),
  keySet: Object.keys,
  extend(target, source, deep) {
    for (const [key, value] of Object.entries(source)) {
      const copied = deep && (Array.isArray(value) || value?.constructor === Object);
      target[key] = copied ? Object.extend(Array.isArray(value) ? [] : {}, value, true) : value;
    }
    return target;
  },
  merge: (base, source, deep) => Object.extend(Object.extend({}, base, deep), source, deep),
});

defineHidden(String.prototype, {
  ltrim: String.prototype.trimStart,
  rtrim: String.prototype.trimEnd,
  pad(length, right, filler = ' ') { return right ? this.padEnd(length, filler) : this.padStart(length, filler); },
});

defineHidden(Number.prototype, {
  zeroPad(width) { return String(this).padStart(width, '0'); },
});

// The built-in function returns a negative number for some widths, such as 32 and 64.
const nativeAsUintN = BigInt.asUintN;
defineHidden(BigInt, {
  asUintN(bits, value) {
    const result = nativeAsUintN(bits, value);
    return result < 0n ? result + (1n << BigInt(Math.trunc(bits))) : result;
  },
});

const dateToString = Date.prototype.toString;
defineHidden(Date.prototype, {
  toString() { return dateToString.call(this).replace(/GMT\+0000$/, '$& (UTC)'); },
});

defineHidden(RegExp.prototype, {
  toJSON() { return { $regex: this.source, $options: this.flags }; },
});

defineHidden(RegExp, {
  escape: text => text.replace(/[^\w\u0080-\uffff]/g, '\\$&'),
});

// RegExp.$1 and its like describe the latest match. Recording it is slow, so only a script that names them gets them.
function defineLegacyRegExpProperties() {
  let latest = { groups: [''], index: 0, input: '' };
  defineHidden(RegExp.prototype, {
    exec(text) {
      const match = nativeExec.call(this, text);
      if (match) latest = { groups: [...match], index: match.index, input: match.input };
      return match;
    },
  });
  const define = (names, get) => names.forEach(name => Object.defineProperty(RegExp, name, { get }));
  for (let group = 1; group <= 9; group++) define([`$${group}`], () => latest.groups[group] ?? '');
  define(['input', '$_'], () => latest.input);
  define(['lastMatch', '$&'], () => latest.groups[0]);
  define(['lastParen', '$+'], () => latest.groups.slice(1).at(-1) ?? '');
  define(['leftContext', '$`'], () => latest.input.slice(0, latest.index));
  define(['rightContext', "$'"], () => latest.input.slice(latest.index + latest.groups[0].length));
}
