/** The state of a request that is bound to its thread. */
package io.ostraka.core.thread;
