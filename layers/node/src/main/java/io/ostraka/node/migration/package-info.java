/**
 * The writes of chunk migration, range deletion and resharding, which bypass the command path.
 */
package io.ostraka.node.migration;
