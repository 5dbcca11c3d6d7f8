package io.ostraka.undo.moment;

import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.core.operation.WriteId;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.undo.source.Selector;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** One line of the list: a command, a run of single writes, or a DDL operation. */
@NullMarked
sealed interface Line {
    BsonTimestamp first();

    BsonTimestamp last();

    /** The namespace, or the database of a {@code dropDatabase}. */
    String name();

    String description();

    /** Empty if an undo cannot reverse it. */
    Optional<Selector> selector();

    /** The time to return to. */
    default BsonTimestamp before() {
        return new BsonTimestamp(first().getValue() - 1);
    }

    /** Returns the options that undo it. */
    default Optional<String> options() {
        return selector()
                .map(only -> "--time " + new RequestedTime.ClusterTime(before())
                        + (only.isDrop() ? "" : " --until " + new RequestedTime.ClusterTime(last()))
                        + " --only " + Reporter.quote(only.toString()));
    }

    /** Parses a summary of {@code listWrites}. */
    static Line of(BsonDocument summary) {
        String operation = text(summary, "op");
        BsonTimestamp first = summary.getTimestamp("first");
        BsonTimestamp last = summary.getTimestamp("last");
        if (!summary.containsKey("count")) {
            String source = text(summary, "ns");
            boolean dropsTarget = flag(summary, "dropTarget");
            if (summary.containsKey("to") && !Catalog.isUserNamespace(source)) {
                return new Ddl(dropsTarget ? Selector.OUT : "create", text(summary, "to"), "", false, first, last);
            }
            return new Ddl(operation, source, text(summary, "to"), dropsTarget, first, last);
        }
        return new Writes(
                List.of(operation),
                text(summary, "ns"),
                Optional.ofNullable(summary.getBinary("writeId", null)).map(id -> WriteId.of(id.getData())),
                first,
                last,
                summary.getNumber("count").longValue(),
                summary.getNumber("unconfirmed").longValue() > 0);
    }

    /**
     * Writes to one collection: those of the command with an ID, or else single writes of one kind.
     *
     * @param approximate whether the count includes documents that may be outside the filter
     */
    record Writes(
            List<String> kinds,
            String name,
            Optional<WriteId> id,
            BsonTimestamp first,
            BsonTimestamp last,
            long count,
            boolean approximate)
            implements Line {
        Writes plus(Writes other) {
            return new Writes(
                    Stream.concat(kinds.stream(), other.kinds.stream())
                            .distinct()
                            .sorted()
                            .toList(),
                    name,
                    id,
                    Collections.min(List.of(first, other.first)),
                    Collections.max(List.of(last, other.last)),
                    count + other.count,
                    approximate || other.approximate);
        }

        @Override
        public String description() {
            String unit = count == 1
                    ? "document"
                    : id.isPresent() ? "documents" : "separate writes, which may include good ones";
            return String.format(
                    Locale.ROOT,
                    "%s %s, %s%,d %s",
                    String.join("+", kinds),
                    name,
                    approximate ? "up to " : "",
                    count,
                    unit);
        }

        @Override
        public Optional<Selector> selector() {
            return Optional.of(
                    new Selector(id.map(WriteId::toString).orElse(Selector.SINGLE + kinds.getFirst()), name));
        }
    }

    /** {@code target} is the new name of a renamed collection, and otherwise empty. */
    record Ddl(
            String operation, String name, String target, boolean dropsTarget, BsonTimestamp first, BsonTimestamp last)
            implements Line {
        /** Whether every shard of the collection logs it. */
        boolean isLoggedByEachShard() {
            return List.of("create", "createIndexes", "modify", Selector.DROP_INDEXES)
                    .contains(operation);
        }

        @Override
        public String description() {
            return operation.equals(Selector.OUT)
                    ? "replace all of " + name
                    : operation + " " + name + (target.isEmpty() ? "" : " to " + target);
        }

        @Override
        public Optional<Selector> selector() {
            if (dropsTarget) {
                return Optional.of(new Selector(Selector.DROP, target));
            }
            return Optional.of(new Selector(operation, name)).filter(Selector::isDdl);
        }
    }
}
