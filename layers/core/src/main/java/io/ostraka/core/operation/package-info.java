/**
 * The state of a running operation: its client, deadline, kill signal and cluster time.
 */
package io.ostraka.core.operation;
