/** The interface to server-side JavaScript, and its binding to the running request. The {@code script} module implements it. */
package io.ostraka.core.script;
