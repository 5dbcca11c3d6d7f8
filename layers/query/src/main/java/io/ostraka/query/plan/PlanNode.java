package io.ostraka.query.plan;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.column.ColumnQuery;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.geo.Near;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Optional;

/** A plan: a tree of what is done, leaves first. Immutable; run by {@code query.execute}. */
public sealed interface PlanNode {
    /** No collection, or a filter that nothing can match. */
    record Eof() implements PlanNode {}

    /** Records that were drawn at random, without their documents. */
    record RandomRecords(List<RecordId> ids) implements PlanNode {}

    /** Scans a sealed time series. With a {@code group}, its rows are the groups. */
    record ColumnScan(ColumnQuery query, Optional<Stage.Group> group) implements PlanNode {}

    /** @param anyOrder whether the source may choose the order, instead of using the stored one */
    record CollectionScan(Filter filter, boolean backwards, boolean anyOrder) implements PlanNode {}

    /**
     * A walk over an index's entries.
     *
     * @param multikey bit i is set where field i may have arrays: then a record may be met more than once
     * @param covered whether rows have documents made of the key's values, as nobody reads the whole ones
     * @param filter tested on the values in each key
     */
    record IndexScan(
            IndexDefinition index, IndexBounds bounds, boolean backwards, long multikey, boolean covered, Filter filter)
            implements PlanNode {}

    /**
     * The different values of an indexed field: one entry of each, the others are passed over.
     *
     * @param path the field, without array positions
     * @param ownedOnly whether a value counts only if this shard owns a document that has it
     */
    record DistinctScan(IndexScan keys, FieldPath path, boolean ownedOnly) implements PlanNode {}

    /** After each row, skips the entries of the index scan below that have the same values in the first {@code fields}. */
    record FirstPerKey(PlanNode input, int fields) implements PlanNode {}

    /** An equality on {@code _id}: one entry, one document. */
    record IdLookup(IndexDefinition index, IndexBounds bounds) implements PlanNode {}

    /**
     * Documents by their distance from a point, nearest first: entries are looked for in wider and wider rings.
     *
     * @param bounds of the other parts of the keys
     * @param part which part of the keys holds the cells
     * @param path where documents have their place
     * @param filter all that is asked of the documents
     * @param told whether the documents tell their distances
     */
    record GeoNear(
            IndexDefinition index, IndexBounds bounds, int part, FieldPath path, Near near, Filter filter, boolean told)
            implements PlanNode {}

    /**
     * Reads documents that have some of the words and asks them the rest.
     *
     * @param required whether every document must match the words, which {@code filter} then leaves out
     * @param scored whether the documents tell how well they match
     */
    record TextMatch(PlanNode input, Filter.Text text, Filter filter, boolean required, boolean scored)
            implements PlanNode {}

    /** Reads the documents of index entries and asks them the rest of the filter. */
    record Fetch(PlanNode input, Filter filter) implements PlanNode {}

    /** Leaves out documents this shard does not own. */
    record ShardingFilter(PlanNode input) implements PlanNode {}

    /** The union of its inputs, each record once. Either all inputs give whole documents, or none does. */
    record Or(List<PlanNode> inputs) implements PlanNode {
        public Or {
            inputs = List.copyOf(inputs);
        }
    }

    /** Sorted inputs as one, each record once. Inputs give whole documents. */
    record SortMerge(List<PlanNode> inputs, SortPattern by) implements PlanNode {
        public SortMerge {
            inputs = List.copyOf(inputs);
        }
    }

    /** @param limit most rows that are needed; 0 is all */
    record Sort(PlanNode input, SortPattern by, long limit) implements PlanNode {}

    record Skip(PlanNode input, long count) implements PlanNode {}

    record Limit(PlanNode input, long count) implements PlanNode {}

    /**
     * @param filter the query's, for a positional projection
     * @param sortKeys what they were sorted by, where they are to tell
     */
    record Project(
            PlanNode input, Projection projection, boolean covered, Filter filter, Optional<SortPattern> sortKeys)
            implements PlanNode {}

    /** Rows of which only the number matters; what is in them may be left out. */
    record Count(PlanNode input) implements PlanNode {}

    /** What this takes rows from, in order. */
    default List<PlanNode> children() {
        return switch (this) {
            case Eof _,
                    RandomRecords _,
                    ColumnScan _,
                    CollectionScan _,
                    IndexScan _,
                    IdLookup _,
                    DistinctScan _,
                    GeoNear _ -> List.of();
            case Or(var inputs) -> inputs;
            case SortMerge(var inputs, var unused) -> inputs;
            case Fetch fetch -> List.of(fetch.input());
            case TextMatch match -> List.of(match.input());
            case ShardingFilter(var input) -> List.of(input);
            case Sort sort -> List.of(sort.input());
            case Skip skip -> List.of(skip.input());
            case Limit limit -> List.of(limit.input());
            case Project project -> List.of(project.input());
            case FirstPerKey first -> List.of(first.input());
            case Count(var input) -> List.of(input);
        };
    }
}
