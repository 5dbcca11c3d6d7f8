/**
 * Server-side JavaScript on QuickJS, which QuickJs4J has compiled to WebAssembly and then to JVM bytecode; see
 * docs/decisions/0097-scripts-on-the-request-thread.md.
 *
 * <p>A {@code ScriptCall} converts values in Java and calls a script's function through {@code QuickJs}. The resource
 * {@code runtime.js} compiles scripts and converts rare types; {@code types.js} and {@code helpers.js} define MongoDB's global functions.
 */
package io.ostraka.script;
