package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.GeoTests;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.geo.Near;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.sort.SortPattern;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDouble;

/** The order in which each shard gives its documents, and in which they are merged. */
@FunctionalInterface
public interface MergeOrder {
    /** Bytes that sort as the documents do. */
    byte[] keyOf(RawDocument document);

    /** That of a sort, or where there is none that of a filter which begins with the nearest; empty for any order. */
    static Optional<MergeOrder> of(RawDocument sort, Filter filter, Collation collation) {
        SortPattern by = SortPattern.parse(sort);
        if (!by.isEmpty()) {
            return Optional.of(by(by, collation));
        }
        return GeoTests.near(filter).map(field -> byDistance(field.path(), ((ValueTest.IsNear) field.test()).near()));
    }

    /** The order of a sort. */
    static MergeOrder by(SortPattern sort, Collation collation) {
        Set<Metadata> metadata = sort.metadata();
        return document ->
                sort.keyOf(Metadata.decode(document, metadata), collation).bytes();
    }

    /** Nearest first. */
    static MergeOrder byDistance(FieldPath path, Near near) {
        return document -> {
            double distance = GeoTests.nearest(document, path, near)
                    .map(GeoTests.Nearest::distance)
                    .orElse(Double.POSITIVE_INFINITY);
            return KeyString.of(new BsonDouble(distance)).bytes();
        };
    }
}
