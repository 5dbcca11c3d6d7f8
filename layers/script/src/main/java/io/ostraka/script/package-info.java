/**
 * Server-side JavaScript on QuickJS, which QuickJs4J has compiled to WebAssembly and then to JVM bytecode; see
 * docs/decisions/0097-scripts-on-the-request-thread.md.
 *
 * <p>A {@code Realm} sends each call to {@code runtime.js} as JSON, and reads the result as tokens. The
 * resources {@code types.js} and {@code helpers.js} define MongoDB's global functions.
 */
package io.ostraka.script;
