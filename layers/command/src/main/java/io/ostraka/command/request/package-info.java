/**
 * Parsed command arguments, shared by members and routers so that both validate alike.
 */
package io.ostraka.command.request;
