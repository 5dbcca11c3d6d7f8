/**
 * Internal commands between shards and config servers: one record each, shared by sender and receiver.
 * Field names and types must stay compatible across a rolling upgrade. Commands that routers send are in {@code command.request}.
 */
package io.ostraka.sharding.protocol;
