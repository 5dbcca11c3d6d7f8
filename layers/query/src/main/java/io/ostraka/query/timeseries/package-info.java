/**
 * Conversion between time series measurements, which Ostraka stores as separate documents, and the buckets that
 * MongoDB stores and that {@code mongodump} and {@code mongorestore} exchange.
 */
package io.ostraka.query.timeseries;
