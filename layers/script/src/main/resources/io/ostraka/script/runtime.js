// The parts of a call that Java leaves to JavaScript. The interpreter is slow, so common values never come here.

const { apply } = Reflect;
const { isArray } = Array;
const evaluate = eval;

// Compiling

const FUNCTION_START = /^(?:\s|\/\/.*|\/\*[^]*?\*\/)*(?:async\s+)?function\b/;

function withoutSemicolons(source) {
  let end = source.length;
  while (end > 0 && ' \t\r\n;'.includes(source[end - 1])) end--;
  return source.slice(0, end);
}

function tryCompile(body) {
  try {
    return new Function(body);
  } catch {
    return undefined;
  }
}

const LEADING_BLANKS = /^(?:\s|\/\/.*|\/\*[^]*?\*\/)*/;
const NOT_AN_EXPRESSION = /^(?:[{}]|(?:var|let|const|if|else|for|while|do|return|function|class)(?![\w$]))/;

// Whether a statement starts at `tail`. A line that starts like an operator continues an expression, if there is one.
function startsStatement(head, tail) {
  return tryCompile(head) && !(/^(?:[([`/]|\+(?!\+)|-(?!-))/.test(tail) && tryCompile(`${head}\n* 1`));
}

// Statements return the value of the last one, if that is an expression. Compiling is slow, so the cheap tests come first.
function compileStatements(source) {
  const expression = tryCompile(`return (${source}\n)`);
  if (expression) return expression;
  const statements = new Function(source);
  for (const { index } of [...source.matchAll(/[;}\n]/g)].reverse()) {
    const head = source.slice(0, index + 1);
    const tail = source.slice(index + 1).replace(LEADING_BLANKS, '');
    if (tail === '') {
      const uncommented = withoutSemicolons(head);
      if (uncommented !== source && tryCompile(head)) return compileStatements(uncommented);
    } else if (!NOT_AN_EXPRESSION.test(tail) && tryCompile(`return (${tail}\n)`) && startsStatement(head, tail)) {
      // This fails if the head ends inside a line comment.
      const returning = tryCompile(`${head};return (${tail}\n)`);
      if (returning) return returning;
    }
  }
  return statements;
}

// Statements can start with the declaration of a function.
function compileFunction(source) {
  try {
    return evaluate(`(${source}\n)`);
  } catch (error) {
    if (!tryCompile(source)) throw error;
    return compileStatements(source);
  }
}

const LEGACY_REGEXP_PROPERTY = /RegExp\s*(?:\[|\.\s*(?:\$|input|last|left|right))/;

function compile(text) {
  const source = withoutSemicolons(text);
  if (source === '') throw new SyntaxError('the script is empty');
  const compiled = FUNCTION_START.test(source) ? compileFunction(source) : compileStatements(source);
  if (typeof compiled !== 'function') fail(10232, 'not a function');
  if (LEGACY_REGEXP_PROPERTY.test(source) && !('$1' in RegExp)) defineLegacyRegExpProperties();
  return compiled;
}

// The scope is defined once, so that the functions of a mapReduce share its variables.
const definedInScope = new Set();

function define(source, scope) {
  for (const name of Object.keys(scope)) {
    if (!definedInScope.has(name)) globalThis[name] = scope[name];
    definedInScope.add(name);
  }
  return compile(source);
}

// Arguments; see ArgumentWriter.

// Sets a global variable that a script has sealed, and throws if it is read-only.
function assign(object, key, value) {
  object[key] = value;
}

// Stored code is compiled only if the script calls it.
function reviveCode(source) {
  let compiled;
  const code = function (...args) { return apply(compiled ??= compile(source), this, args); };
  defineHidden(code, { toString: () => source });
  return code;
}

// A pattern that JavaScript cannot compile fails only if the script uses it.
function reviveRegExp(pattern, options) {
  let regExp;
  try {
    regExp = new RegExp(pattern, options.replace(/[^gimsuy]/g, ''));
  } catch (error) {
    regExp = /(?:)/;
    defineHidden(regExp, { exec() { throw error; } });
  }
  defineHidden(regExp, { [ENCODE]: () => `r${encodeString(pattern)}${encodeString(options)}` });
  return regExp;
}

// By BSON type.
const revivers = {
  5: (type, base64) => wrap(BinData, { type: +type, base64 }),
  11: reviveRegExp,
  12: (ns, id) => DBPointer(ns, wrap(ObjectId, id)),
  13: reviveCode,
  15: reviveCode,
  17: (time, increment) => Timestamp(+time, +increment),
  127: () => MaxKey,
  255: () => MinKey,
};

function revive(type, first, second) {
  return revivers[type](first, second);
}

// Results; see ResultReader.

function encodeString(text) {
  return `${text.length};${text}`;
}

// Returns a token for TokenReader. For an object that has none, such as a proxy or an Error, returns whether it is an array.
function encodeSpecial(value) {
  const type = typeof value;
  if (type !== 'object' && type !== 'function') fail(BAD_VALUE, `A script returned a ${type}, which has no BSON type`);
  if (value[ENCODE]) return `${value[ENCODE]()}`;
  if (type === 'function') return `c${encodeString(value.toString())}`;
  return value instanceof RegExp ? `r${encodeString(value.source)}${encodeString(value.flags)}` : isArray(value);
}

const emit = Object.defineProperties(host.bind(undefined, 'emit'), { name: { value: 'emit' }, length: { value: 2 } });

// Errors; see Realm.

const UNKNOWN_ERROR = 8;

function describe(error) {
  if (errorCodes.has(error)) return `${errorCodes.get(error)};${error.message}`;
  if (error instanceof Error) return `;${error}`;
  return `${typeof error === 'object' && error !== null ? '' : UNKNOWN_ERROR};uncaught exception: ${String(error)}`;
}

for (const name of ['java_invoke', 'plugin', 'Javy', 'console', 'TextDecoder', 'TextEncoder', 'SharedArrayBuffer', 'queueMicrotask']) {
  delete globalThis[name];
}

// RuntimeExports finds this array in memory.
export const exported = [
  0x4f535452, 0x414b4121, host, globalThis, Object.prototype, ObjectId.prototype, NumberLong.prototype, NumberDecimal.prototype,
  Date, VALUE, ENCODE, 'length', define, assign, revive, encodeSpecial, emit, fail, describe,
];
