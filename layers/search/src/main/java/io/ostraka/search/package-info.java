/**
 * Vector and text search on Lucene; see decision 85.
 *
 * <p>{@code LuceneSearch} keeps one {@code SearchIndex} for each definition in the catalog. An {@code IndexFeeder} fills its files from
 * a scan and from the collection's {@code RecordLog}. A search reads a {@code SearchSnapshot}: a Lucene reader and a storage snapshot
 * with exactly the same documents.
 */
package io.ostraka.search;
