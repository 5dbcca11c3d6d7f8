/** Lists the DDL operations and largest writes in a scope. */
package io.ostraka.undo.moment;
