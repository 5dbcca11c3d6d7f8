/**
 * Commands that create, modify, list and drop collections and databases.
 */
package io.ostraka.node.command.collection;
