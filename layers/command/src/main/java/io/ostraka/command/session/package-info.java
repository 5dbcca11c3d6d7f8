/**
 * Logical sessions and their expiry.
 */
package io.ostraka.command.session;
