// Runs the calls of Realm. Each JavaScript operation here is paid for every document, so the common paths are short.

const { apply } = Reflect;
const { isArray } = Array;
const global = globalThis;
const evaluate = eval;
const functions = [];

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

// Arguments; see ArgumentWriter.

// Stored code is compiled only if the script calls it.
function reviveCode([source]) {
  let compiled;
  const code = function (...args) { return apply(compiled ??= compile(source), this, args); };
  defineHidden(code, { toString: () => source });
  return code;
}

// A pattern that JavaScript cannot compile fails only if the script uses it.
function reviveRegExp([pattern, options]) {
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

const CONTAINER = 3;

// By BSON type.
const revivers = {
  1: parts => +parts[0],
  5: parts => wrap(BinData, { type: +parts[0], base64: parts[1] }),
  6: () => undefined,
  7: parts => wrap(ObjectId, parts[0]),
  9: parts => new Date(+parts[0]),
  11: reviveRegExp,
  12: parts => DBPointer(parts[0], wrap(ObjectId, parts[1])),
  13: reviveCode,
  15: reviveCode,
  17: parts => Timestamp(+parts[0], +parts[1]),
  18: parts => wrap(NumberLong, parts[0]),
  19: parts => wrap(NumberDecimal, parts[0]),
  127: () => MaxKey,
  255: () => MinKey,
};

// The numbered documents and arrays of the running call, and their numbers once a result needs them.
let containers;
let containerNumbers;

function revive(args, fixUps) {
  const found = containers = [args];
  for (let i = 0; i < fixUps.length; i += 3) {
    const parent = found[fixUps[i]];
    const key = fixUps[i + 1];
    const type = fixUps[i + 2];
    if (type === CONTAINER) found.push(parent[key]);
    else parent[key] = revivers[type](parent[key]);
  }
}

// Results; see ResultReader.

const MAX_DEPTH = 150;

function encodeString(text) {
  return `${text.length};${text.toWellFormed()}`;
}

function containerNumber(object) {
  if (containers === undefined) return 0;
  containerNumbers ??= new Map(containers.map((container, number) => [container, number]));
  return containerNumbers.get(object) ?? 0;
}

function encodeObject(object, depth) {
  if (depth >= MAX_DEPTH) fail(17279, `A script returned a value that is nested more than ${MAX_DEPTH} levels deep, or has a cycle`);
  if (Array.isArray(object)) {
    // Holes stay holes, which join omits.
    return `[${object.map(element => encode(element, depth + 1)).join('')}]`;
  }
  if (object instanceof Date) return `D${object.getTime() || 0};`;
  if (object instanceof RegExp) return `r${encodeString(object.source)}${encodeString(object.flags)}`;
  const fields = Object.keys(object).map(key => encodeString(key) + encode(object[key], depth + 1));
  return `{${containerNumber(object)};${fields.join('')}}`;
}

function encode(value, depth = 0) {
  switch (typeof value) {
    case 'number': return value === 0 && 1 / value < 0 ? 'd-0;' : `d${value};`;
    case 'string': return `s${encodeString(value)}`;
    case 'boolean': return value ? 't' : 'f';
    case 'object': return value === null ? 'n' : value[ENCODE] ? value[ENCODE]() : encodeObject(value, depth);
    case 'undefined': return 'u';
    case 'function': return value[ENCODE] ? value[ENCODE]() : `c${encodeString(value.toString())}`;
    default: return fail(BAD_VALUE, `A script returned a ${typeof value}, which has no BSON type`);
  }
}

// Operations

const MAX_EMITTED_CHARS = 32 << 20;
let emitted;
let emittedChars;

function emit(key, value) {
  if (emitted === undefined) throw new ReferenceError('emit can be called only from the map function');
  if (arguments.length !== 2) fail(31220, 'emit takes 2 args');
  const pair = `{0;1;k${encode(key ?? null, 2)}1;v${encode(value, 2)}}`;
  if ((emittedChars += pair.length) > MAX_EMITTED_CHARS) fail(31292, 'The values emitted for one document exceed 32 MB');
  emitted.push(pair);
}

const NO_ARGUMENTS = [];

// The function of the latest test. A request that is only a document repeats that test.
let tested;

const FALSE = 0;
const TRUE = 1;
const FAILED = 2;

function reply(text) {
  invokeHost('', 'reply', text);
  return TRUE;
}

// The scope is defined once, so that the functions of a mapReduce share its variables.
const definedInScope = new Set();

// In the order of Realm.Call.
const operations = [
  function define(number, [source, scope]) {
    for (const name of Object.keys(scope)) {
      if (!definedInScope.has(name)) globalThis[name] = scope[name];
      definedInScope.add(name);
    }
    functions[number] = compile(source);
    return TRUE;
  },
  function test(number, args) {
    global.fullObject = true;
    return apply(tested = functions[number], global.obj = args[0], NO_ARGUMENTS) ? TRUE : FALSE;
  },
  function map(number, args) {
    globalThis.emit = emit;
    emitted = [];
    emittedChars = 0;
    try {
      apply(functions[number], args[0], NO_ARGUMENTS);
      return reply(`[${emitted.join('')}]`);
    } finally {
      emitted = undefined;
    }
  },
  function call(number, args) {
    return reply(encode(apply(functions[number], {}, args)));
  },
  function fold(number, [initial, argumentArrays]) {
    let state = initial;
    for (const args of argumentArrays) state = functions[number].call({}, state, ...args);
    return reply(encode(state));
  },
];

const UNKNOWN_ERROR = 8;
const MAX_MESSAGE_LENGTH = 4096;

function describe(error) {
  if (errorCodes.has(error)) return `${errorCodes.get(error)};${error.message}`;
  if (error instanceof Error) return `;${error}`;
  return `${typeof error === 'object' && error !== null ? '' : UNKNOWN_ERROR};uncaught exception: ${String(error)}`;
}

function dispatch() {
  try {
    const request = parseJson(invokeHost('', 'request', ''));
    if (!isArray(request)) return apply(tested, global.obj = request, NO_ARGUMENTS) ? TRUE : FALSE;
    containers = containerNumbers = undefined;
    if (request[3].length !== 0) revive(request[2], request[3]);
    return operations[request[0]](request[1], request[2]);
  } catch (error) {
    reply(describe(error).slice(0, MAX_MESSAGE_LENGTH).toWellFormed());
    return FAILED;
  }
}

for (const name of ['java_invoke', 'plugin', 'Javy', 'console', 'TextDecoder', 'TextEncoder', 'SharedArrayBuffer', 'queueMicrotask']) {
  delete globalThis[name];
}

// EntryPoint finds this array in memory.
export const entryPoint = [0x4f535452, 0x414b4121, dispatch, Math.abs];
