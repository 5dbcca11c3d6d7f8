/** Streams and samples documents and queries from files or a live deployment. */
package io.ostraka.lab.input;
