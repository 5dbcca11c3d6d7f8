/**
 * Inserts, updates and deletes on the primary. Statements of a transaction are passed to {@code node.transaction}.
 */
package io.ostraka.node.crud;
