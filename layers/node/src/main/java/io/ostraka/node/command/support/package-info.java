/**
 * Snapshots, cursors and state checks shared by the member commands.
 */
package io.ostraka.node.command.support;
