package io.ostraka.search;

import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.Vectors;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.util.VectorUtil;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates between the similarities of a definition and Lucene's. */
@NullMarked
final class VectorSpace {
    private static final int MAX_INT8_PRODUCT = Byte.MIN_VALUE * Byte.MIN_VALUE;

    private VectorSpace() {}

    /** Returns a vector as it is indexed, or null if it does not fit the field. Unit length turns a cosine into a dot product. */
    static float @Nullable [] prepare(Mappings.VectorField field, float[] vector) {
        if (vector.length != field.dimensions()) {
            return null;
        }
        if (field.similarity() != Mappings.Similarity.COSINE) {
            return vector;
        }
        double norm = Vectors.norm(vector);
        float[] unit = new float[vector.length];
        for (int i = 0; i < unit.length; i++) {
            unit[i] = (float) (vector[i] / norm);
        }
        return norm == 0 ? null : unit;
    }

    static VectorSimilarityFunction function(Mappings.VectorField field) {
        return switch (field.similarity()) {
            case COSINE -> VectorSimilarityFunction.DOT_PRODUCT;
            case EUCLIDEAN -> VectorSimilarityFunction.EUCLIDEAN;
            case DOT_PRODUCT -> VectorSimilarityFunction.MAXIMUM_INNER_PRODUCT;
        };
    }

    /** Returns the {@code vectorSearchScore} of two prepared vectors. Bytes have no unit length, and are scaled as in Lucene. */
    static float score(Mappings.VectorField field, boolean int8, float[] one, float[] other) {
        return switch (field.similarity()) {
            case COSINE -> Math.clamp((1 + VectorUtil.dotProduct(one, other)) / 2, 0, 1);
            case EUCLIDEAN -> 1 / (1 + (float) Math.sqrt(VectorUtil.squareDistance(one, other)));
            case DOT_PRODUCT ->
                (1 + VectorUtil.dotProduct(one, other) / (int8 ? one.length * MAX_INT8_PRODUCT : 1)) / 2;
        };
    }
}
