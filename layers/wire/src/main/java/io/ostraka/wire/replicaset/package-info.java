/**
 * The replica set client that routers, shards and config servers use to call each other: member discovery, server
 * selection and retries. It sends through {@link io.ostraka.wire.client.ClusterClient}, which authenticates connections.
 */
package io.ostraka.wire.replicaset;
