package io.ostraka.search;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.ValueKind;
import io.ostraka.query.search.Vectors;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.KnnFloatVectorField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.util.BytesRef;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts one BSON document to Lucene fields. Single-use. */
@NullMarked
final class DocumentMapper {
    private final Mappings mappings;
    private final DocumentBudget budget = new DocumentBudget();
    private final List<Field> fields = new ArrayList<>();
    private final Set<String> paths = new HashSet<>();

    private DocumentMapper(Mappings mappings) {
        this.mappings = mappings;
    }

    /** This call, or indexing its result, throws {@link DocumentBudget.ExceededException} for an oversized document. */
    static List<Field> map(Mappings mappings, long number, BytesRef shardKey, RawDocument document) {
        DocumentMapper mapper = identified(mappings, number, shardKey);
        mapper.addChildren("", document, false);
        return mapper.fields;
    }

    /** Returns the fields by which an oversized document is counted. No search matches them. */
    static List<Field> oversized(Mappings mappings, long number, BytesRef shardKey) {
        DocumentMapper mapper = identified(mappings, number, shardKey);
        mapper.addTerm(IndexFields.OVERSIZED.field(), IndexFields.OVERSIZED.bytes());
        return mapper.fields;
    }

    private static DocumentMapper identified(Mappings mappings, long number, BytesRef shardKey) {
        DocumentMapper mapper = new DocumentMapper(mappings);
        mapper.addTerm(IndexFields.NUMBER, IndexFields.number(number).bytes());
        mapper.fields.add(new NumericDocValuesField(IndexFields.NUMBER, number));
        mapper.fields.add(new BinaryDocValuesField(IndexFields.SHARD_KEY, shardKey));
        return mapper;
    }

    private void addChildren(String prefix, RawDocument document, boolean inArray) {
        for (RawCursor child = document.cursor(); child.next(); ) {
            String path = prefix + child.name();
            // No path addresses a name that contains a dot.
            if (path.indexOf('.', prefix.length()) >= 0 || !mappings.covers(path)) {
                continue;
            }
            boolean first = paths.add(path);
            if (first) {
                budget.chargeField(path.length());
                addTerm(IndexFields.PATHS, IndexFields.path(path));
            }
            Mappings.VectorField vector = mappings.vectors().get(path);
            if (vector == null || child.type() == BsonType.NULL) {
                addValue(path, child, inArray);
            } else if (first) {
                addVector(path, vector, inArray ? null : Vectors.decode(child));
            }
        }
    }

    private void addValue(String path, RawCursor value, boolean inArray) {
        if (value.isDocument()) {
            addChildren(path + ".", value.document(), inArray);
        } else if (value.isArray()) {
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                // As in a query, a path does not reach into nested arrays.
                if (!element.isArray()) {
                    addValue(path, element, true);
                }
            }
        } else {
            addScalar(path, value.value());
        }
    }

    private void addScalar(String path, BsonValue value) {
        if (ValueKind.of(value).filter(kind -> mappings.indexes(path, kind)).isPresent()) {
            addTerm(IndexFields.VALUES, IndexFields.value(path, value));
        }
        if (value instanceof BsonString string) {
            mappings.text(path)
                    .ifPresent(text -> add(
                            path.length(),
                            new Field(IndexFields.text(mappings, path), string.getValue(), TextField.TYPE_NOT_STORED) {
                                @Override
                                public TokenStream tokenStream(Analyzer ofWriter, @Nullable TokenStream reusable) {
                                    return budget.charging(Analyzers.tokens(text.analyzer(), path, stringValue()));
                                }
                            }));
        }
    }

    private void addVector(String path, Mappings.VectorField field, float @Nullable [] decoded) {
        float[] vector = decoded == null ? null : VectorSpace.prepare(field, decoded);
        if (vector == null) {
            addTerm(IndexFields.MALFORMED.field(), IndexFields.MALFORMED.bytes());
        } else {
            fields.add(new KnnFloatVectorField(IndexFields.VECTOR_PREFIX + path, vector, VectorSpace.function(field)));
        }
    }

    private void addTerm(String field, BytesRef term) {
        add(term.length, new StringField(field, term, Field.Store.NO));
    }

    private void add(int length, Field field) {
        budget.chargeField(length);
        fields.add(field);
    }
}
