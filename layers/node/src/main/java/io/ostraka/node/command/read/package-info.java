/**
 * Find, count, distinct and aggregate on a member.
 */
package io.ostraka.node.command.read;
