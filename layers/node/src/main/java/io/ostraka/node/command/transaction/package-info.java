/**
 * Running commands in transactions, and committing or aborting them.
 */
package io.ostraka.node.command.transaction;
