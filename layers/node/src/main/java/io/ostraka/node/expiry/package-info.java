/**
 * Background removal of expired data: TTL indexes, session records and the oplog.
 */
package io.ostraka.node.expiry;
