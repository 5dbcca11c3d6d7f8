/**
 * The command table of a member. Each subpackage implements one group of commands.
 */
package io.ostraka.node.command;
