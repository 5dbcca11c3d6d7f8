package io.ostraka.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.search.SearchArea;
import io.ostraka.query.search.SearchOperator;
import io.ostraka.query.search.ValueKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.geo.Polygon;
import org.apache.lucene.index.Term;
import org.apache.lucene.queries.function.FunctionScoreQuery;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.util.BytesRef;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Translates the operators on exact values and on points. */
@NullMarked
record ValueQueries(IndexedPaths paths) {
    Query in(SearchOperator.In in) {
        List<BytesRef> terms = new ArrayList<>();
        for (BsonValue value : in.values()) {
            operand(in.path(), value).map(IndexFields::value).ifPresent(terms::add);
        }
        String field = IndexFields.VALUE + in.path();
        return terms.size() == 1 ? new TermQuery(new Term(field, terms.getFirst())) : new TermInSetQuery(field, terms);
    }

    Query range(SearchOperator.Range range) {
        BsonDocument bounds = new BsonDocument();
        range.bounds()
                .forEach((name, value) -> operand(range.path(), value).ifPresent(bound -> bounds.put(name, bound)));
        if (bounds.isEmpty()) {
            return MatchNoDocsQuery.INSTANCE;
        }
        return QueryTranslator.combine(
                BooleanClause.Occur.SHOULD,
                new SearchOperator.Range(range.path(), bounds)
                        .intervals().list().stream()
                                .map(interval -> new TermRangeQuery(
                                        IndexFields.VALUE + range.path(),
                                        IndexFields.value(interval.low()),
                                        IndexFields.value(interval.high()),
                                        interval.lowInclusive(),
                                        interval.highInclusive())));
    }

    /** Returns a value as it would be indexed, or empty if the path does not index its kind. */
    private Optional<BsonValue> operand(String path, BsonValue value) {
        return paths.find(path, ValueKind.of(value).orElseThrow()).map(mapping -> {
            // A router selects shards by the value as it was written, and would miss those with another case.
            if (mapping.lowercase() && value.isString() && isInShardKey(path)) {
                throw ErrorCode.BAD_VALUE.because(
                        "Path '%s' is in the shard key, so a search can only match it exactly. Remove its normalizer.",
                        path);
            }
            return IndexFields.normalized(mapping, value);
        });
    }

    private boolean isInShardKey(String path) {
        return paths.view()
                .collection
                .ownership()
                .filter(owned -> owned.key().fields().contains(path))
                .isPresent();
    }

    Query near(SearchOperator.Near near) {
        if (paths.find(near.path(), ValueKind.of(near.origin()).orElseThrow()).isEmpty()) {
            return MatchNoDocsQuery.INSTANCE;
        }
        paths.requireDocValues(near.path());
        String field = IndexFields.magnitude(near.path(), near.origin());
        return new FunctionScoreQuery(
                new FieldExistsQuery(field),
                new Proximity(field, IndexFields.magnitudeOf(near.origin()), near.pivot()));
    }

    Query near(SearchOperator.NearPoint near) {
        return onPoints(
                near.path(),
                field -> LatLonPoint.newDistanceFeatureQuery(
                        field, 1, near.origin().latitude(), near.origin().longitude(), near.pivot()));
    }

    Query within(SearchOperator.GeoWithin within) {
        return onPoints(within.path(), field -> switch (within.area()) {
            case SearchArea.Box(var low, var high) ->
                LatLonPoint.newBoxQuery(field, low.latitude(), high.latitude(), low.longitude(), high.longitude());
            case SearchArea.Circle(var center, var radius) ->
                LatLonPoint.newDistanceQuery(field, center.latitude(), center.longitude(), radius);
            case SearchArea.Polygons(var polygons) ->
                LatLonPoint.newPolygonQuery(
                        field, polygons.stream().map(ValueQueries::polygon).toArray(Polygon[]::new));
        });
    }

    private Query onPoints(String path, Function<String, Query> ofField) {
        return paths.find(
                        path,
                        "geo",
                        mapping -> Optional.of(IndexFields.POINT + path).filter(_ -> mapping.geo()))
                .map(ofField)
                .orElse(MatchNoDocsQuery.INSTANCE);
    }

    private static Polygon polygon(List<List<SearchArea.Point>> rings) {
        return new Polygon(
                rings.getFirst().stream()
                        .mapToDouble(SearchArea.Point::latitude)
                        .toArray(),
                rings.getFirst().stream()
                        .mapToDouble(SearchArea.Point::longitude)
                        .toArray(),
                rings.stream().skip(1).map(hole -> polygon(List.of(hole))).toArray(Polygon[]::new));
    }
}
