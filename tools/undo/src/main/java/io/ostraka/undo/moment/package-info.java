/** Lists the DDL operations and large writes in a scope. */
package io.ostraka.undo.moment;
