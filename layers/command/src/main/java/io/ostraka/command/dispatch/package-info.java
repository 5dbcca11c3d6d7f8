/**
 * The command table and the dispatcher. Every exception becomes an error reply, and unknown fields are rejected.
 */
package io.ostraka.command.dispatch;
