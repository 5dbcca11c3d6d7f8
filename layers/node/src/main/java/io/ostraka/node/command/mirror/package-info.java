/** Keeps the caches and the compiled code of secondaries warm with a sample of the primary's reads; see decision 114. */
package io.ostraka.node.command.mirror;
