/**
 * The stored state and locks of prepared transactions, which every reader and writer must respect.
 */
package io.ostraka.node.prepared;
