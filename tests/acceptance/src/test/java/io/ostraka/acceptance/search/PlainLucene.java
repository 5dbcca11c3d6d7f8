package io.ostraka.acceptance.search;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.DelegatingAnalyzerWrapper;
import org.apache.lucene.document.DoublePoint;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StoredField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.store.ByteBuffersDirectory;

/** An ordinary Lucene index of the same documents, with one field for each path. */
final class PlainLucene {
    private final IndexSearcher searcher;

    PlainLucene(Shop shop) throws IOException {
        ByteBuffersDirectory directory = new ByteBuffersDirectory();
        Analyzer analyzer = new DelegatingAnalyzerWrapper(Analyzer.PER_FIELD_REUSE_STRATEGY) {
            @Override
            protected Analyzer getWrappedAnalyzer(String field) {
                return shop.analyzer(field);
            }

            @Override
            public int getPositionIncrementGap(String field) {
                return 100;
            }
        };
        try (IndexWriter writer = new IndexWriter(directory, new IndexWriterConfig(analyzer))) {
            for (org.bson.Document product : shop.products) {
                List<IndexableField> fields =
                        new ArrayList<>(List.of(new StoredField("_id", product.getInteger("_id"))));
                for (String path : shop.textPaths()) {
                    Shop.values(product, path)
                            .forEach(text -> fields.add(new TextField(path, (String) text, Field.Store.NO)));
                }
                Shop.values(product, "name")
                        .forEach(text -> fields.add(new TextField("name", (String) text, Field.Store.NO)));
                Shop.values(product, "tag")
                        .forEach(tag -> fields.add(new StringField("tag", (String) tag, Field.Store.NO)));
                Shop.values(product, "price")
                        .forEach(price -> fields.add(new DoublePoint("price", ((Number) price).doubleValue())));
                writer.addDocument(fields);
            }
        }
        searcher = new IndexSearcher(DirectoryReader.open(directory));
    }

    /** Returns the score of each match, by its {@code _id}. */
    Map<Integer, Float> search(Query query) throws IOException {
        Map<Integer, Float> scores = new HashMap<>();
        for (ScoreDoc hit : searcher.search(query, searcher.getIndexReader().maxDoc()).scoreDocs) {
            scores.put(
                    searcher.storedFields()
                            .document(hit.doc)
                            .getField("_id")
                            .numericValue()
                            .intValue(),
                    hit.score);
        }
        return scores;
    }
}
