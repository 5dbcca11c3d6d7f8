package io.ostraka.router.gather;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds the collation for the stages that run on the router. Only its shard knows that of an untracked collection. */
@NullMarked
public final class SourceCollation {
    private final OpenOnShards opener;
    private final Routing routing;
    private final Operation operation;
    private final boolean needsListing;
    private final Collation expected;

    SourceCollation(OpenOnShards opener, ReadTimes times, RouterPlan.SplitPipeline plan, Operation operation) {
        this.opener = opener;
        this.routing = plan.routing();
        this.operation = operation;
        needsListing = plan.selection().collation().isEmpty() && routing.table().isEmpty();
        expected = needsListing ? list(times).orElse(Collation.SIMPLE) : plan.collation();
    }

    /** Returns the collation on the member that supplies the documents, which may be another secondary. A failure closes the cursors. */
    public Collation of(List<ShardCursor> cursors) {
        if (!needsListing || cursors.isEmpty()) {
            return expected;
        }
        if (ReadTimes.readsPrimary(operation)) {
            Optional<RawDocument> reported = cursors.getFirst().reportedCollation();
            return reported.isPresent() ? Collation.of(reported) : expected;
        }
        try {
            return read(cursors.getFirst().openOnSameMember(command(), listing()))
                    .orElse(expected);
        } catch (RuntimeException error) {
            opener.close(cursors);
            throw error;
        }
    }

    private Optional<Collation> list(ReadTimes times) {
        times.checkReadConcern(operation); // The shard trusts the snapshot time.
        OpenOnShards.Opened opened = opener.open(
                routing.namespace().database(), Set.of(routing.primary()), _ -> command(), false, listing());
        return read(opened.cursors().getFirst());
    }

    private RawDocument command() {
        RawDocument command = new RawBuilder()
                .put("listCollections", 1)
                .openDocument("filter")
                .put("name", routing.namespace().collection())
                .close()
                .put("databaseVersion", routing.database().orElseThrow().version())
                .build();
        return SnapshotTime.of(operation)
                .map(time -> RouterTimestamp.SNAPSHOT.addTo(command, time))
                .orElse(command);
    }

    /** Returns an operation outside any transaction, because a transaction cannot list collections. */
    private Operation listing() {
        return operation.part(
                "listCollections",
                command(),
                operation.options().ofRead(routing.namespace().database()));
    }

    private Optional<Collation> read(ShardCursor listed) {
        List<Collation> found = new ArrayList<>();
        listed.forEach(listing(), row -> {
            RawCursor rules = FieldPath.of("options.collation").find(row);
            found.add(rules == null ? Collation.SIMPLE : Collation.of(Optional.of(rules.document())));
        });
        return found.stream().findFirst();
    }
}
