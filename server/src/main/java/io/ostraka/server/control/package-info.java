/** The server side of the JUnit extension. Not a public API. */
package io.ostraka.server.control;
