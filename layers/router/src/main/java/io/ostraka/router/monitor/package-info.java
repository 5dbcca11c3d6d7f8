/** The read-only commands behind the web console. */
package io.ostraka.router.monitor;
