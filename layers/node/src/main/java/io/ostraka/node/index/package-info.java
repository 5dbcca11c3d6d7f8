/**
 * Building, rebuilding and dropping indexes.
 */
package io.ostraka.node.index;
