package io.ostraka.router.command;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ReadTimes;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds the collation for the stages that run on the router. Only its shard knows that of an untracked collection. */
@NullMarked
final class SourceCollation {
    private final ClusterServices services;
    private final Routing routing;
    private final Operation operation;
    private final boolean needsListing;
    private final Collation expected;

    SourceCollation(
            ClusterServices services,
            OpenOnShards opener,
            Routing routing,
            Sent sent,
            Pipeline pipeline,
            Operation operation) {
        this.services = services;
        this.routing = routing;
        this.operation = operation;
        needsListing = sent.collation().isEmpty()
                && routing.table().isEmpty()
                && !routing.isNowhere()
                && pipeline.readsOthers();
        expected = needsListing ? list(opener).orElse(Collation.SIMPLE) : routing.collation(sent.collation());
    }

    Collation expected() {
        return expected;
    }

    /** Returns the collation on the member that supplies the documents, which may be another secondary. A failure closes the cursors. */
    Collation of(List<ShardCursor> cursors) {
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
            MergedCursor.close(cursors, services.threads(), services.clock());
            throw error;
        }
    }

    private Optional<Collation> list(OpenOnShards opener) {
        services.gather().times().checkReadConcern(operation); // The shard trusts the snapshot time.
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
