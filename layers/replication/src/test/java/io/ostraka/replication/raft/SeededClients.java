package io.ostraka.replication.raft;

import io.ostraka.replication.Leadership;
import io.ostraka.replication.ProposalOutcome;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Proposes to every member that takes itself for the primary, and reports the outcomes to the {@link StateChecker}. */
@NullMarked
final class SeededClients {

    private static final int PAUSE_MILLIS = 60;

    private final SeededGroup run;
    private final RandomGenerator random;
    private final AtomicLong ids = new AtomicLong();
    private final int maxWaiting;
    private final double pageShare;
    private final double partShare;
    private volatile boolean stopped;

    SeededClients(SeededGroup run, RandomGenerator random) {
        this.run = run;
        this.random = random;
        // Timeouts grow with the size of a request, so some seeds need small ones.
        maxWaiting = 2 << random.nextInt(4);
        pageShare = random.nextBoolean() ? 0.01 : 0.25;
        partShare = random.nextInt(3) == 0 ? 0.005 : 0;
    }

    void proposeUntilStopped() {
        while (!stopped && !run.isClosed()) {
            for (SeededMember member : run.members) {
                for (int burst = random.nextInt(1, 4); burst > 0; burst--) {
                    var _ = propose(member, drawSize());
                }
            }
            FaultyNetwork.pause(random.nextInt(PAUSE_MILLIS));
        }
    }

    void stop() {
        stopped = true;
    }

    private int drawSize() {
        if (random.nextDouble() < partShare) {
            return RaftConfig.PART_BYTES + random.nextInt(RaftConfig.PART_BYTES / 2);
        }
        return random.nextDouble() < pageShare ? random.nextInt(4_096, 12_288) : random.nextInt(Long.BYTES, 500);
    }

    /** Proposes if the member is a primary. Completes with whether the proposal was acknowledged, or never. */
    CompletableFuture<Boolean> propose(SeededMember member, int size) {
        Optional<MemberProcess> process = member.process();
        Optional<RaftGroup> group = process.flatMap(MemberProcess::group);
        Optional<Leadership> leadership = group.flatMap(RaftGroup::leadership);
        if (leadership.isEmpty() || group.get().waiting() >= maxWaiting) {
            return CompletableFuture.completedFuture(false);
        }
        long id = ids.incrementAndGet();
        byte[] proposal = bytes(id, size);
        return group.get().propose(leadership.get(), proposal).handle((outcome, unknown) -> {
            if (unknown != null || !process.get().isAlive()) {
                return false;
            }
            if (outcome instanceof ProposalOutcome.Applied applied) {
                run.states.acknowledge(DurableState.Item.of(applied.position(), proposal));
                return true;
            }
            run.states.reject(id);
            return false;
        });
    }

    /** One proposal in eight is padded with zeros, which recovery must not take for a hole. */
    private static byte[] bytes(long id, int size) {
        ByteBuffer bytes = ByteBuffer.allocate(size).putLong(id);
        while (id % 8 != 0 && bytes.remaining() >= Long.BYTES) {
            bytes.putLong((id + bytes.position()) * 0x9E3779B97F4A7C15L);
        }
        return bytes.array();
    }
}
