/** Server-side JavaScript on running servers. The spec files in {@code script} compare its results with MongoDB's. */
package io.ostraka.acceptance.script;
