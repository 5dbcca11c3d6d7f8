/**
 * Multi-document transactions on one replica set, including its part in a two-phase commit.
 */
package io.ostraka.node.transaction;
