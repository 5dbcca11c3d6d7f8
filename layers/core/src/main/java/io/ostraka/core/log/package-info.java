/** Structured log events with stable IDs. */
package io.ostraka.core.log;
