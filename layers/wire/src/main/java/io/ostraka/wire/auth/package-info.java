/**
 * The key with which the processes of a cluster authenticate each other.
 */
package io.ostraka.wire.auth;
