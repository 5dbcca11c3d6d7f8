/**
 * Commands that create, list and drop indexes.
 */
package io.ostraka.node.command.index;
