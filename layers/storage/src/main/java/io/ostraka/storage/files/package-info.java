/** Verifies and replaces RocksDB's files while the store is closed. */
package io.ostraka.storage.files;
