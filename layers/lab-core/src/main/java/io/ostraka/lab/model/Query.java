package io.ostraka.lab.model;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.analysis.AssignedPaths;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The parts of a read, update or delete that affect routing.
 *
 * @param shape the operation, filter and sort without their values
 * @param sort the sort fields
 * @param modified the paths that an update may change
 * @param join the stage that sends this query, if it is part of an aggregation on some collection
 */
@NullMarked
public record Query(
        String shape,
        boolean write,
        Filter filter,
        List<String> sort,
        Optional<RawDocument> collation,
        Variables variables,
        List<FieldPath> modified,
        Set<Flag> flags,
        Assignments assignments,
        Optional<Join> join) {

    public enum Flag {
        MULTI,
        UPSERT,
        /** A read from secondaries without a common snapshot, which cannot use a global index. */
        MAY_LAG,
        /** A request as a shard would record it, once on each shard that it reached. */
        PER_SHARD,
        /** A join in a pipeline that several shards ran and recorded. */
        SPLIT_JOIN,
        /** A read that a MongoDB shard sent to run a join. */
        JOIN_REQUEST,
        /** A query whose filter has placeholders instead of values. */
        REDACTED
    }

    /** Returns whether this is an upsert with {@code multi: true}, which needs the whole shard key. */
    public boolean multiUpsert() {
        return flags.contains(Flag.MULTI) && flags.contains(Flag.UPSERT);
    }

    /**
     * The short scalar constants that an update stores.
     *
     * @param fields the number of top-level fields that it sets to constants of any kind
     */
    public record Assignments(Map<FieldPath, BsonValue> values, int fields, boolean replacement) {
        public static final Assignments NONE = new Assignments(Map.of(), 0, false);
    }

    public Query withFilter(Filter replacement) {
        return new Query(shape, write, replacement, sort, collation, variables, modified, flags, assignments, join);
    }

    public Query withModified(List<FieldPath> paths) {
        return new Query(shape, write, filter, sort, collation, variables, paths, flags, assignments, join);
    }

    public Query withFlag(Flag flag) {
        Set<Flag> all = EnumSet.of(flag);
        all.addAll(flags);
        return new Query(shape, write, filter, sort, collation, variables, modified, all, assignments, join);
    }

    public boolean isDelete() {
        return shape.startsWith("delete ");
    }

    /** Drops the ICU version, which differs between servers and does not affect routing. */
    public static RawDocument portableCollation(BsonDocument collation) {
        BsonDocument copy = new BsonDocument();
        copy.putAll(collation);
        copy.remove("version");
        return RawDocument.of(copy);
    }

    public boolean modifies(FieldPath field) {
        return AssignedPaths.includes(modified, field);
    }
}
