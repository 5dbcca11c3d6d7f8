/** {@code analyzeShardKey} on a member, and the storage of sampled queries. */
package io.ostraka.node.command.analyzer;
