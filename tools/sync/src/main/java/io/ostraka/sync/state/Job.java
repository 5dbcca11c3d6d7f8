package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The stored record of a sync. It names the source by its identity and holds no connection string. */
@NullMarked
public record Job(BsonDocument stored) {
    static final int VERSION = 1;

    public static Job start(Endpoint source, Scope scope, boolean blocksTarget, BsonTimestamp time) {
        return new Job(doc(
                "_id",
                "job",
                "version",
                VERSION,
                "source",
                source.identity(),
                "scope",
                scope.toStored(),
                "blocksTarget",
                blocksTarget,
                "start",
                time,
                "phase",
                Phase.FOLLOWING.name(),
                "owner",
                "",
                "heartbeat",
                0L));
    }

    public String source() {
        return text(stored, "source");
    }

    public Scope scope() {
        return new Scope(stored.getDocument("scope"));
    }

    public Phase phase() {
        return Phase.valueOf(text(stored, "phase"));
    }

    public Position position() {
        return stored.get("token") instanceof BsonDocument token
                ? Position.of(token)
                : new Position(stored.getTimestamp("start"), Optional.empty());
    }

    /** Returns the last position at which no copy or index build was unfinished. Release 0.3.0 stored no others. */
    public Optional<Position> completePosition() {
        return stored.get("complete", stored.get("token")) instanceof BsonDocument token
                ? Optional.of(Position.of(token))
                : Optional.empty();
    }

    public boolean blocksTarget() {
        return flag(stored, "blocksTarget");
    }

    /** Whether the decided cutover starts a sync in the opposite direction. */
    public boolean reverses() {
        return flag(stored, "reverse");
    }

    /** Returns the target's cluster time at the decision. */
    public BsonTimestamp reverseStart() {
        return stored.getTimestamp("decidedAt");
    }

    /** Whether a cutover holds the lease or is next to get it. */
    public boolean isCuttingOver() {
        return flag(stored, "cutover") || !successor().isEmpty();
    }

    String owner() {
        return text(stored, "owner");
    }

    String successor() {
        return text(stored, "successor");
    }

    long heartbeat() {
        return Bsons.number(stored, "heartbeat");
    }

    /** Explains why the sync cannot continue, if a cutover has been decided. */
    public Optional<String> endReason() {
        if (!phase().isDecided()) {
            return Optional.empty();
        }
        return Optional.of(
                phase() == Phase.DONE
                        ? "This sync has been cut over. To start another, run 'ostraka sync abort'."
                        : "A cutover is decided but unfinished. Repeat 'ostraka sync cutover'.");
    }
}
