package io.ostraka.command.request.read;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * {@code listWrites}, with which {@code ostraka undo} reads the oplogs of a collection or, with the value 1, of a database.
 *
 * <pre>
 * { listWrites }                                        →  { oplogStart, removedShards?: [{ shard, time }] }
 * { listWrites, after, through, filter?, resume? }      →  { writes: [summary], examined, resume? }
 * { listWrites, after, through, documents: true, resume? }  →  { writes: [write], examined, resume? }
 *
 * summary: { op, ns, writeId?, first, last, count, unconfirmed } or { op, ns, to?, dropTarget?, first, last }
 * write:   { op, uuid, writeId?, time, step, number, documentKey, document? }
 * </pre>
 *
 * <p>The entries have no order, and several summaries can describe parts of one command. A reply with {@code resume} is continued
 * by a request with that value. {@code count} is the number of writes to documents that match the filter or, for
 * {@code unconfirmed} of them, may have matched it before.
 */
@NullMarked
public record ListWritesRequest(
        String database,
        Optional<String> collection,
        Optional<Period> period,
        RawDocument filter,
        boolean documents,
        Optional<RawDocument> resume) {
    /** A longer pause separates two runs of single writes. */
    public static final int MAX_PAUSE_SECONDS = 5;

    /** The cluster times after one, up to and including another. */
    public record Period(BsonTimestamp after, BsonTimestamp through) {}

    public static ListWritesRequest parse(Fields fields) {
        if (Set.of("admin", "config", "local").contains(fields.database())) {
            throw ErrorCode.INVALID_NAMESPACE.because("listWrites cannot run on the %s database", fields.database());
        }
        Optional<BsonTimestamp> after = fields.timestamp("after");
        Optional<BsonTimestamp> through = fields.timestamp("through");
        ListWritesRequest request = new ListWritesRequest(
                fields.database(),
                fields.own().isString() ? Optional.of(fields.collection()) : Optional.empty(),
                after.flatMap(start -> through.map(end -> new Period(start, end))),
                fields.document("filter").orElse(RawDocument.EMPTY),
                fields.bool("documents", false),
                fields.document("resume"));
        boolean needsPeriod = after.isPresent()
                || through.isPresent()
                || !request.filter.isEmpty()
                || request.documents
                || request.resume.isPresent();
        if (needsPeriod && request.period.isEmpty()) {
            throw ErrorCode.BAD_VALUE.because("listWrites needs both 'after' and 'through' to list writes");
        }
        if (request.documents && (request.collection.isEmpty() || !request.filter.isEmpty())) {
            throw ErrorCode.BAD_VALUE.because("listWrites with 'documents' needs a collection, and takes no filter");
        }
        return request;
    }

    /** Whether two writes are close enough for one run. */
    public static boolean isWithinPause(BsonTimestamp earlier, BsonTimestamp later) {
        return (later.getValue() >>> 32) - (earlier.getValue() >>> 32) <= MAX_PAUSE_SECONDS;
    }

    /** Whether it covers a collection. As in a change stream, a database's system collections are excluded. */
    public boolean concerns(Namespace namespace) {
        return namespace.database().equals(database)
                && (collection.isPresent() ? collection.get().equals(namespace.collection()) : !namespace.isSystem());
    }

    /** Returns the collection whose contents it can reveal. A view's reader may not see those of an earlier one with its name. */
    public Optional<Namespace> revealed() {
        return collection.filter(_ -> documents || !filter.isEmpty()).map(name -> new Namespace(database, name));
    }

    public ListWritesRequest with(Optional<Period> otherPeriod, Optional<RawDocument> otherResume) {
        return new ListWritesRequest(database, collection, otherPeriod, filter, documents, otherResume);
    }

    public RawDocument toRaw() {
        RawBuilder command = new RawBuilder();
        collection.ifPresentOrElse(name -> command.put("listWrites", name), () -> command.put("listWrites", 1));
        period.ifPresent(times -> command.put("after", times.after()).put("through", times.through()));
        resume.ifPresent(position -> command.put("resume", position));
        return command.put("filter", filter).put("documents", documents).build();
    }
}
