/**
 * Creating, modifying, renaming and dropping collections.
 */
package io.ostraka.node.collection;
