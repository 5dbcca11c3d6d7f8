/** What a million chunks on a thousand shards cost, without the machines. */
package io.ostraka.bench.scale;
