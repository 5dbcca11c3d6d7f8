/** Enforces the cluster parameter {@code deletedDataRetention}; see decision 135. */
package io.ostraka.node.erasure;
