package io.ostraka.search;

import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.Vectors;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.KnnVectorsReader;
import org.apache.lucene.codecs.KnnVectorsWriter;
import org.apache.lucene.codecs.lucene104.Lucene104Codec;
import org.apache.lucene.codecs.lucene104.Lucene104HnswScalarQuantizedVectorsFormat;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsFormat;
import org.apache.lucene.index.SegmentReadState;
import org.apache.lucene.index.SegmentWriteState;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues;
import org.jspecify.annotations.NullMarked;

/** Selects each vector field's format. The files are those of Lucene's default codec. */
@NullMarked
final class SearchCodec extends Lucene104Codec {
    /** Lucene builds no graph for a segment of n vectors unless n exceeds this times ln n, which no flush does. */
    private static final int GRAPH_THRESHOLD = 270;

    /** The threads that build one graph, including its merge's. */
    private static final int WORKERS = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);

    private static final ForkJoinPool HELPERS = new ForkJoinPool(WORKERS - 1);

    private final Mappings mappings;

    SearchCodec(Mappings mappings) {
        this.mappings = mappings;
    }

    @Override
    public KnnVectorsFormat getKnnVectorsFormatForField(String name) {
        Mappings.VectorField field =
                Objects.requireNonNull(mappings.vectors().get(name.substring(IndexFields.VECTOR.length())));
        KnnVectorsFormat format = field.quantized()
                ? new Lucene104HnswScalarQuantizedVectorsFormat(
                        QuantizedByteVectorValues.ScalarEncoding.UNSIGNED_BYTE,
                        field.maxEdges(),
                        field.edgeCandidates(),
                        WORKERS,
                        HELPERS,
                        GRAPH_THRESHOLD)
                : new Lucene99HnswVectorsFormat(
                        field.maxEdges(), field.edgeCandidates(), WORKERS, HELPERS, GRAPH_THRESHOLD);
        return new KnnVectorsFormat(format.getName()) {
            @Override
            public KnnVectorsWriter fieldsWriter(SegmentWriteState state) throws IOException {
                return format.fieldsWriter(state);
            }

            @Override
            public KnnVectorsReader fieldsReader(SegmentReadState state) throws IOException {
                return format.fieldsReader(state);
            }

            @Override
            public int getMaxDimensions(String unused) {
                return Vectors.MAX_DIMENSIONS;
            }
        };
    }
}
