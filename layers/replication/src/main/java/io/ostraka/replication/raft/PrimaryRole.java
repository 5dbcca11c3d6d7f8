package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.Fate;
import io.ostraka.replication.Leadership;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a Raft leader the primary, and ends that role. Thread-safe: the role does not change while its monitor is held. */
@NullMarked
final class PrimaryRole {
    private static final Logger LOG = LoggerFactory.getLogger(PrimaryRole.class);

    private final RaftGroup.Settings settings;
    private final RaftContext context;
    private final BatchSubmitter batches;
    private final GroupEvents events;

    /** The leadership whose first entry is not applied yet. */
    private @Nullable Leadership pending;

    private volatile @Nullable Leadership current;

    PrimaryRole(RaftGroup.Settings settings, RaftContext context, BatchSubmitter batches, GroupEvents events) {
        this.settings = settings;
        this.context = context;
        this.batches = batches;
        this.events = events;
    }

    Optional<Leadership> current() {
        return Optional.ofNullable(current);
    }

    /** Makes this leader the primary once an entry of its own is applied, and with it all earlier ones. */
    void begin(RaftServer.Division division) {
        if (!context.candidacy().mayBePrimary(division)) {
            leadAsInterim(division);
            return;
        }
        Leadership next = new Leadership(
                division.getMemberId().getGroupId().getUuid(),
                division.getInfo().getCurrentTerm());
        context.candidacy().recordPrimary(next.term());
        try {
            context.votes().note(next.term(), division.getId().toString()); // A sole voter has requested no vote.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        synchronized (this) {
            if (events.isClosed()) {
                return;
            }
            pending = next;
        }
        CompletableFuture<Fate> applied = new CompletableFuture<>();
        var _ = applied.thenAccept(fate -> {
            if (fate instanceof Fate.Applied && confirm(next)) {
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_030,
                        "Became primary of {replicaSet} in term {term}",
                        settings.name(),
                        next.term());
                events.notifyWatchers();
            }
        });
        batches.submit(next.term(), List.of(settings.noOp().get()), List.of(new Fates.Waiter(applied, 1)), 0);
    }

    private synchronized boolean confirm(Leadership next) {
        if (!next.equals(pending)) {
            return false;
        }
        pending = null;
        current = next;
        return true;
    }

    private void leadAsInterim(RaftServer.Division division) {
        InterimLeader interim = new InterimLeader(division, context.election(), settings.times());
        Thread.startVirtualThread(() -> {
            interim.handOver(() -> context.candidacy().mayBePrimary(division));
            events.execute(() -> {
                if (interim.isLeader()) {
                    begin(division);
                }
            });
        });
    }

    void end() {
        Leadership ended;
        synchronized (this) {
            pending = null;
            ended = current;
            current = null;
        }
        if (ended != null) {
            ended.end();
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_029,
                    "Stepped down as primary of {replicaSet} after term {term}",
                    settings.name(),
                    ended.term());
            events.notifyWatchers();
        }
    }
}
