/**
 * Vector and text search on Lucene; see decisions 85 and 94.
 *
 * <p>{@code LuceneSearch} keeps one {@code SearchIndex} for each definition in the catalog. An {@code IndexFeeder} fills its files from
 * a scan and from the collection's {@code RecordLog}. A search reads a {@code SearchSnapshot}: a Lucene reader and a storage snapshot
 * with exactly the same documents. Its {@code SearchView} hides orphans, and its {@code QueryTranslator} builds the Lucene query.
 */
package io.ostraka.search;
