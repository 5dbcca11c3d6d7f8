/** Lists the commands, runs of single writes and DDL operations in a scope. */
package io.ostraka.undo.moment;
