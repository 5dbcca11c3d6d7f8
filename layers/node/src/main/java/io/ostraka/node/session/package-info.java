/**
 * Retryable writes: locking a session and recording the results of its statements.
 */
package io.ostraka.node.session;
