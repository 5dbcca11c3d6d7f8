package io.ostraka.undo.moment;

import com.mongodb.MongoException;
import io.ostraka.command.request.read.ListWritesRequest.Period;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.source.Oplog;
import io.ostraka.undo.source.Scope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Produces the lines of a scope, newest first. It scans the oplogs backwards in slices of time, so a line costs only the entries
 * that were written after its start. Single-use.
 */
@NullMarked
final class Timeline {
    private static final long FIRST_SPAN = 1L << 32;
    private static final int GROWTH = 2;
    /** A slice that examines fewer entries takes a fraction of a second, and the next can be longer. */
    private static final long FEW_ENTRIES = 100_000;
    /** Bounds the memory of a slice that reaches from an idle period into a busy one. */
    private static final int MAX_PARTS = 200_000;

    private static final class SliceTooLargeException extends RuntimeException {}

    private final Oplog oplog;
    private final Scope scope;
    private final BsonTimestamp since;
    private final PendingLines pending = new PendingLines();
    private BsonTimestamp oplogStart;
    private BsonTimestamp scannedAfter;
    private long span = FIRST_SPAN;
    private boolean finished;

    Timeline(Oplog oplog, Scope scope, Period period) {
        this.oplog = oplog;
        this.scope = scope;
        since = period.after();
        scannedAfter = period.through();
        oplogStart = oplog.start(scope.names().getFirst());
    }

    Stream<Line> lines() {
        return Stream.generate(this::nextLines)
                .takeWhile(Optional::isPresent)
                .flatMap(lines -> lines.orElseThrow().stream())
                .filter(line -> !(line instanceof Line.Writes writes) || writes.count() > 0);
    }

    /** The time after which the oplogs were whole, as far as the scan has come. */
    BsonTimestamp oplogStart() {
        return oplogStart;
    }

    private Optional<List<Line>> nextLines() {
        if (finished) {
            return Optional.empty();
        }
        boolean inPeriod = scannedAfter.compareTo(since) > 0;
        // A command that was running at the start of the period is listed whole.
        BsonTimestamp wanted = inPeriod ? since : pending.earliestStart().orElse(since);
        BsonTimestamp limit = Collections.max(List.of(wanted, oplogStart));
        if (scannedAfter.compareTo(limit) <= 0) {
            finished = true;
            return Optional.of(pending.takeAll());
        }
        BsonTimestamp after = Long.compareUnsigned(scannedAfter.getValue() - limit.getValue(), span) > 0
                ? new BsonTimestamp(scannedAfter.getValue() - span)
                : limit;
        read(new Period(after, scannedAfter)).ifPresent(parts -> {
            parts.forEach(inPeriod ? pending::add : pending::extend);
            scannedAfter = after;
        });
        return Optional.of(pending.takeWhole(scannedAfter));
    }

    /** Returns empty if the slice must be chosen again. */
    private Optional<List<Line>> read(Period slice) {
        List<Line> parts = new ArrayList<>();
        // A rename or a dropDatabase can concern several names.
        Set<Line> operations = new HashSet<>();
        long examined = 0;
        try {
            for (String name : requestedNames()) {
                examined += oplog.summarize(name, scope.filter(), slice, summary -> {
                    Line part = Line.of(summary);
                    if (parts.size() == MAX_PARTS && span > FIRST_SPAN) {
                        throw new SliceTooLargeException();
                    }
                    if (isInScope(part) && (!(part instanceof Line.Ddl) || operations.add(part))) {
                        parts.add(part);
                    }
                });
            }
        } catch (SliceTooLargeException e) {
            span /= GROWTH;
            return Optional.empty();
        } catch (MongoException e) {
            BsonTimestamp known = oplogStart;
            if (e.getCode() == Failures.HISTORY_LOST) {
                oplogStart = oplog.start(scope.names().getFirst());
            }
            if (oplogStart.compareTo(known) <= 0) {
                throw e;
            }
            return Optional.empty();
        }
        if (examined < FEW_ENTRIES && span <= Long.MAX_VALUE / GROWTH) {
            span *= GROWTH;
        }
        return Optional.of(parts);
    }

    /** Leaves out the collections that their database's request covers. */
    private List<String> requestedNames() {
        return scope.names().stream()
                .filter(name -> !name.contains(".")
                        || name.contains(".system.")
                        || !scope.names().contains(Scope.databaseOf(name)))
                .toList();
    }

    private boolean isInScope(Line line) {
        return scope.isAffectedBy(line.name()) || (line instanceof Line.Ddl ddl && scope.includes(ddl.target()));
    }
}
