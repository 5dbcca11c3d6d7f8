package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ProposalOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionInfo;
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

    /** Makes a new leader the primary as soon as it may be one. Until then it is an interim leader. */
    void begin(RaftServer.Division division, long term) {
        context.candidacy().recordLeader();
        tryBegin(division, term);
        events.notifyWatchers();
    }

    private void tryBegin(RaftServer.Division division, long term) {
        DivisionInfo info = division.getInfo();
        if (!info.isAlive() || !info.isLeaderReady() || info.getCurrentTerm() != term) {
            return;
        }
        if (!context.candidacy().mayBePrimary(division)) {
            CompletableFuture.delayedExecutor(settings.times().heartbeat(), TimeUnit.MILLISECONDS, events::execute)
                    .execute(() -> tryBegin(division, term));
            return;
        }
        submitFirstEntry(
                division, new Leadership(division.getMemberId().getGroupId().getUuid(), term));
    }

    /** The role starts once an entry of its own is applied. */
    private void submitFirstEntry(RaftServer.Division division, Leadership next) {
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
        CompletableFuture<ProposalOutcome> applied = new CompletableFuture<>();
        var _ = applied.thenAccept(outcome -> {
            if (outcome instanceof ProposalOutcome.Applied && confirm(next)) {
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

    void end() {
        Leadership ended;
        synchronized (this) {
            pending = null;
            ended = current;
            current = null;
        }
        if (ended != null) {
            ended.end();
            events.notifyWatchers(); // Logging can wait for a stalled disk.
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_029,
                    "Stepped down as primary of {replicaSet} after term {term}",
                    settings.name(),
                    ended.term());
        }
    }
}
