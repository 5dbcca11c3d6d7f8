package io.ostraka.query.stage;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.geo.Near;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.search.FusionStep;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** An immutable, validated pipeline stage. */
@NullMarked
public sealed interface Stage {
    /** The internal field that marks the shard half or the merging half of a split stage. */
    String PART = "$ostrakaPart";

    record Match(Filter filter, BsonDocument source) implements Stage {
        /** Splits a valid filter into the conditions that must all hold. */
        public static Stream<BsonDocument> conditions(BsonDocument match) {
            return match.entrySet().stream()
                    .flatMap(field -> field.getKey().equals("$and")
                            ? field.getValue().asArray().stream().flatMap(each -> conditions(each.asDocument()))
                            : Stream.of(new BsonDocument(field.getKey(), field.getValue())));
        }
    }

    /**
     * {@code $project}, {@code $addFields}, {@code $set} and {@code $unset}.
     *
     * @param name the original stage name
     * @param source the original argument
     */
    record Project(String name, Projection projection, BsonValue source) implements Stage {}

    record Unwind(FieldPath path, Optional<FieldPath> indexField, boolean keepsEmpty) implements Stage {}

    /** One accumulated field of a group. */
    record Accumulated(String name, AccumulatorKind kind, Expression input, Expression parameter, SortPattern order) {}

    /** {@code $bucketAuto}: groups sorted values into buckets of similar size. */
    record BucketAuto(
            Expression by, int count, List<Accumulated> output, Optional<Granularity> granularity, BsonDocument source)
            implements Stage {
        public BucketAuto {
            output = List.copyOf(output);
        }
    }

    /** {@code $facet}: pipelines over the same input, by output field. */
    record Facet(Map<String, SubPipeline> pipelines, BsonDocument source) implements Stage {
        public Facet {
            pipelines = Collections.unmodifiableMap(new LinkedHashMap<>(pipelines));
        }
    }

    /** {@code $densify}: generates documents for missing steps. */
    record Densify(
            FieldPath field,
            List<FieldPath> partitionBy,
            BsonValue step,
            Optional<DateUnit> unit,
            Bounds bounds,
            BsonDocument source)
            implements Stage {
        /** The range to densify. */
        public sealed interface Bounds {}

        /** From the least to the greatest value of all. */
        public record Full() implements Bounds {}

        /** From the least to the greatest value of each partition. */
        public record OfPartition() implements Bounds {}

        /** An inclusive lower and exclusive upper bound. */
        public record Between(BsonValue from, BsonValue to) implements Bounds {}

        public Densify {
            partitionBy = List.copyOf(partitionBy);
        }
    }

    /** {@code $fill} with a method: computes null or missing fields from neighboring documents. */
    record Fill(Expression partition, SortPattern order, Map<FieldPath, Method> fields, BsonDocument source)
            implements Stage {
        /** Linear interpolation, or the last observation carried forward. */
        public enum Method {
            LINEAR,
            LOCF
        }

        public Fill {
            fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
        }

        /** Returns the equivalent window stage. */
        public WindowFields asWindows() {
            List<WindowFields.Output> outputs = new ArrayList<>();
            fields.forEach((path, method) -> outputs.add(
                    new WindowFields.Output(path, new WindowFields.Filled(new Expression.Field(path), method))));
            return new WindowFields(partition, order, outputs, source);
        }
    }

    /** {@code $setWindowFields}: fields computed from a document's neighbours in its partition. */
    record WindowFields(Expression partition, SortPattern order, List<Output> outputs, BsonDocument source)
            implements Stage {
        /** An output field and its computation. */
        public record Output(FieldPath path, Computation computation) {}

        /** A window operator. */
        public sealed interface Computation {}

        /** The bounds of a window, relative to the current document. */
        public sealed interface Window {
            /** Whether documents leave the window as it advances. */
            default boolean slides() {
                return switch (this) {
                    case DocumentOffsets documents -> documents.lower() != Long.MIN_VALUE;
                    case Range range -> range.lower().isPresent();
                };
            }
        }

        /** Offsets in documents; the minimum and maximum long mean unbounded. */
        public record DocumentOffsets(long lower, long upper) implements Window {
            public static final DocumentOffsets ALL = new DocumentOffsets(Long.MIN_VALUE, Long.MAX_VALUE);
        }

        /** Offsets in the sort value, with a time unit for dates. */
        public record Range(Optional<BsonValue> lower, Optional<BsonValue> upper, Optional<DateUnit> unit)
                implements Window {
            /** The bound at the current document itself, which excludes its peers with the same value on that side. */
            public static final BsonValue CURRENT = new BsonString("current");
        }

        /** Accumulated over a window. */
        public record Over(Accumulated accumulated, Window window) implements Computation {}

        /** {@code $derivative}. {@code unitMillis} is the unit of time, for dates */
        public record Slope(Expression input, Optional<Long> unitMillis, Window window) implements Computation {}

        /** {@code $integral}. {@code unitMillis} is the unit of time, for dates */
        public record Area(Expression input, Optional<Long> unitMillis, Window window) implements Computation {}

        /** {@code $covariancePop} and {@code $covarianceSamp}. */
        public record Covariance(Expression pair, boolean sample, Window window) implements Computation {}

        /** {@code $expMovingAvg}. {@code alpha} is the weight of the newest value */
        public record MovingAverage(Expression input, BsonValue alpha) implements Computation {}

        /** {@code $linearFill} and {@code $locf}. */
        public record Filled(Expression input, Fill.Method method) implements Computation {}

        public record Rank(Kind kind) implements Computation {
            public enum Kind {
                RANK,
                DENSE_RANK,
                DOCUMENT_NUMBER
            }
        }

        /** The value at an offset, or a default outside the partition. */
        public record Shift(Expression output, long by, BsonValue otherwise) implements Computation {}

        public WindowFields {
            outputs = List.copyOf(outputs);
        }
    }

    /** {@code $redact}: keeps or prunes each document and subdocument. */
    record Redact(Expression decision, BsonValue source) implements Stage {}

    /** The join condition: the input's {@code local} field equals the other collection's {@code foreign} field. */
    record Equality(FieldPath local, FieldPath foreign) {}

    /**
     * {@code $lookup}.
     *
     * @param from the foreign collection; empty if the pipeline supplies its documents
     * @param let variables computed from each input document
     * @param pipeline the unparsed subpipeline
     * @param outer the variables of the enclosing scope
     */
    record Lookup(
            Optional<String> from,
            FieldPath as,
            Optional<Equality> equality,
            Map<String, Expression> let,
            List<RawDocument> pipeline,
            Variables outer,
            BsonDocument source)
            implements Stage {
        public Lookup {
            let = Map.copyOf(let);
            pipeline = List.copyOf(pipeline);
        }
    }

    /** {@code $unionWith}: appends another collection's documents. */
    record UnionWith(Optional<String> from, List<RawDocument> pipeline, Variables outer, BsonValue source)
            implements Stage {
        public UnionWith {
            pipeline = List.copyOf(pipeline);
        }
    }

    /**
     * {@code $graphLookup}.
     *
     * @param depthMax the maximum recursion depth; negative for unlimited
     * @param restriction an additional filter on matches
     */
    record GraphLookup(
            String from,
            Expression startWith,
            FieldPath connectFrom,
            FieldPath connectTo,
            FieldPath as,
            long depthMax,
            Optional<FieldPath> depthField,
            BsonDocument restriction,
            Variables outer,
            BsonDocument source)
            implements Stage {}

    /** Whether this reads a collection besides the one the pipeline runs over. */
    default boolean readsOthers() {
        return switch (this) {
            case Lookup _, UnionWith _, GraphLookup _ -> true;
            case Facet facet -> facet.pipelines.values().stream().anyMatch(SubPipeline::readsOthers);
            default -> false;
        };
    }

    record Group(Expression id, List<Accumulated> fields, Part part, BsonDocument source) implements Stage {
        /** A whole group, or its halves: accumulate on each shard, then combine what they accumulated. */
        public enum Part {
            WHOLE,
            PARTIAL,
            COMBINE
        }

        public Group {
            fields = List.copyOf(fields);
        }

        public Group as(Part other) {
            return new Group(id, fields, other, source);
        }
    }

    /** {@code $sort}, limited to the first {@code limit} documents unless that is 0. */
    record Sort(SortPattern by, long limit) implements Stage {}

    record Limit(long count) implements Stage {}

    record Skip(long count) implements Stage {}

    /** {@code $replaceRoot} and {@code $replaceWith}. */
    record ReplaceRoot(Expression newRoot, BsonValue source) implements Stage {}

    /** {@code $sample}. When it is split, shards assign random values and the merger keeps the lowest.
     * A positive {@code population} means that the input is already a random sample of that many documents.
     */
    record Sample(long count, Group.Part part, boolean tells, long population) implements Stage {
        public Sample as(Group.Part other) {
            return new Sample(count, other, tells, population);
        }

        /** Returns this stage with the random values exposed as metadata. */
        public Sample telling() {
            return new Sample(count, part, true, population);
        }
    }

    /** Attaches sort keys as metadata. */
    record SortKeys(SortPattern by) implements Stage {
        public static final String NAME = "$ostrakaSortKeys";
    }

    /** A first stage whose documents the caller supplies, such as {@code $collStats}. */
    record FromOutside(String name, BsonValue source) implements Stage {}

    /**
     * {@code $geoNear}: sorts by distance from a point. Always first.
     *
     * @param key the location field; empty to use the only suitable index
     * @param multiplier scales the reported distance
     */
    record GeoNear(
            Near near,
            Filter query,
            FieldPath distanceField,
            Optional<FieldPath> includeLocs,
            Optional<FieldPath> key,
            double multiplier,
            BsonDocument source)
            implements Stage {
        public GeoNear at(FieldPath path) {
            return new GeoNear(near, query, distanceField, includeLocs, Optional.of(path), multiplier, source);
        }
    }

    /** Encodes metadata at the end of a shard's half of a pipeline, or decodes it where it is {@code received}. */
    record Tell(Set<Metadata> metadata, boolean received) implements Stage {
        public static final String NAME = "$ostrakaTell";

        public Tell {
            metadata = Set.copyOf(metadata);
        }
    }

    /** A search stage. Always first; the caller supplies the scored documents, or the partial counts of {@code $searchMeta}. */
    record Search(SearchQuery query, BsonValue source) implements Stage {}

    /** A {@link FusionStep}, and the order of its input if that has one. */
    record Fusion(BsonValue argument, Optional<SortPattern> order) implements Stage {}

    /** Removes metadata from documents. */
    record Untold() implements Stage {
        public static final String NAME = "$ostrakaUntold";
    }

    /** {@code $documents}: literal input. Always first. */
    record Documents(Expression documents, BsonValue source) implements Stage {}

    /**
     * {@code $out}: replaces a collection. Always last.
     *
     * @param timeseries the options for creating a time series target
     */
    record Out(Optional<String> database, String collection, Optional<BsonDocument> timeseries, BsonValue source)
            implements Stage {}

    /**
     * {@code $merge}: writes into a collection. Always last.
     *
     * @param on the identifying fields; empty for the default
     * @param let variables in addition to {@code new}
     * @param pipeline the unparsed pipeline of {@link Matched#PIPELINE}
     * @param outer the variables of the enclosing scope
     */
    record Merge(
            Optional<String> database,
            String collection,
            List<FieldPath> on,
            Map<String, Expression> let,
            Matched matched,
            NotMatched notMatched,
            BsonArray pipeline,
            Variables outer,
            BsonDocument source)
            implements Stage {
        /** The {@code whenMatched} modes. */
        public enum Matched {
            REPLACE("replace"),
            KEEP_EXISTING("keepExisting"),
            MERGE("merge"),
            FAIL("fail"),
            PIPELINE("pipeline");

            private final String word;

            Matched(String word) {
                this.word = word;
            }

            public String word() {
                return word;
            }
        }

        /** The {@code whenNotMatched} modes. */
        public enum NotMatched {
            INSERT,
            DISCARD,
            FAIL
        }

        public Merge {
            on = List.copyOf(on);
            let = Collections.unmodifiableMap(new LinkedHashMap<>(let));
        }
    }

    /** Returns the metadata that the stage needs from its input. */
    default Set<Metadata> metadata() {
        return switch (this) {
            case Lookup lookup -> Metadata.named(lookup.source.get("let", new BsonDocument()));
            case UnionWith _ -> Set.of();
            case Search search -> {
                Set<Metadata> supplied = search.query.order().metadata();
                supplied.add(search.query.score());
                yield supplied;
            }
            default -> Metadata.named(toBson());
        };
    }

    /** Whether the stage must be first. */
    default boolean comesFirst() {
        return this instanceof FromOutside
                || this instanceof Documents
                || this instanceof GeoNear
                || this instanceof Search;
    }

    /** Whether the stage buffers documents and may spill to disk. */
    default boolean maySpill() {
        return switch (this) {
            case Sort _, Group _, BucketAuto _, WindowFields _, Densify _, Fill _, Facet _ -> true;
            default -> false;
        };
    }

    /** Whether the stage writes its input instead of returning it. */
    default boolean writes() {
        return this instanceof Out || this instanceof Merge;
    }

    /** The stage as it is sent to another process. */
    default BsonDocument toBson() {
        return switch (this) {
            case Match match -> new BsonDocument("$match", match.source);
            case Project project -> new BsonDocument(project.name, project.source);
            case Unwind unwind -> {
                BsonDocument document = new BsonDocument("path", new BsonString("$" + unwind.path.text()));
                unwind.indexField.ifPresent(path -> document.put("includeArrayIndex", new BsonString(path.text())));
                document.put("preserveNullAndEmptyArrays", BsonBoolean.valueOf(unwind.keepsEmpty));
                yield new BsonDocument("$unwind", document);
            }
            case Group group -> {
                BsonDocument document = group.source.clone();
                if (group.part != Group.Part.WHOLE) {
                    document.put(PART, new BsonString(group.part.name()));
                }
                yield new BsonDocument("$group", document);
            }
            case Sort(var by, var limit) ->
                new BsonDocument("$sort", by.toDocument().toBson());
            case Limit(var count) -> new BsonDocument("$limit", new BsonInt64(count));
            case Skip(var count) -> new BsonDocument("$skip", new BsonInt64(count));
            case ReplaceRoot root -> new BsonDocument("$replaceRoot", new BsonDocument("newRoot", root.source));
            case Sample sample -> {
                BsonDocument document = new BsonDocument("size", new BsonInt64(sample.count));
                if (sample.part != Group.Part.WHOLE) {
                    document.put(PART, new BsonString(sample.part.name()));
                }
                yield new BsonDocument("$sample", document);
            }
            case FromOutside(var name, var source) -> new BsonDocument(name, source);
            case BucketAuto auto -> new BsonDocument("$bucketAuto", auto.source);
            case WindowFields fields -> new BsonDocument("$setWindowFields", fields.source);
            case Densify densify -> new BsonDocument("$densify", densify.source);
            case Facet facet -> new BsonDocument("$facet", facet.source);
            case Fill fill -> new BsonDocument("$fill", fill.source);
            case GraphLookup lookup -> new BsonDocument("$graphLookup", lookup.source);
            case Lookup lookup -> new BsonDocument("$lookup", lookup.source);
            case Redact redact -> new BsonDocument("$redact", redact.source);
            case UnionWith union -> new BsonDocument("$unionWith", union.source);
            case Documents documents -> new BsonDocument("$documents", documents.source);
            case GeoNear near -> new BsonDocument("$geoNear", near.source);
            case Tell(var metadata, var _) ->
                new BsonDocument(
                        Tell.NAME,
                        new BsonArray(metadata.stream()
                                .map(each -> new BsonDocument("$meta", new BsonString(each.word())))
                                .toList()));
            case SortKeys(var by) ->
                new BsonDocument(SortKeys.NAME, by.toDocument().toBson());
            case Search search -> new BsonDocument(search.query.stageName(), search.source);
            case Fusion step -> new BsonDocument(FusionStep.NAME, step.argument);
            case Untold() -> new BsonDocument(Untold.NAME, new BsonDocument());
            case Out out -> new BsonDocument("$out", out.source);
            case Merge merge -> new BsonDocument("$merge", merge.source);
        };
    }

    /** Stages as an array, for a request to another process. A sort's own limit is written as a stage. */
    static BsonArray toBson(List<Stage> stages) {
        BsonArray array = new BsonArray();
        for (Stage stage : stages) {
            array.add(stage.toBson());
            if (stage instanceof Sort(var _, var limit) && limit > 0) {
                array.add(new Limit(limit).toBson());
            }
        }
        return array;
    }
}
