/**
 * Insert, update and delete commands on a member.
 */
package io.ostraka.node.command.write;
