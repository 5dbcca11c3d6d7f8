package io.ostraka.acceptance.power;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.power.Round.Phase;
import io.ostraka.acceptance.power.Round.Role;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Applies rounds to a deployment under load, and checks after each restart that no acknowledged insert is lost. */
record RoundRunner(Deployment deployment, MongoClient client, SizedInserts inserts, Consumer<String> history) {
    /** A failed write need not stop a member: the file system may retry it, or report it only at a later sync. */
    private static final Duration EXIT_WAIT = Duration.ofSeconds(2);

    private static final Duration PAUSE_DURING_FAULTS = Duration.ofMillis(30);

    /** Leaves CPU time for the members that start. */
    private static final Duration PAUSE_DURING_RESTARTS = Duration.ofMillis(500);

    /** Runs the faults of a round up to and including its cut. Returns the hosts that lost power, in restart order. */
    List<Host> cut(Round round) {
        List<Host> byRole = deployment.hostsByRole(round.replicaSet());
        history.accept("the roles are " + byRole);
        inserts.setLoad(round.maxDocumentBytes(), PAUSE_DURING_FAULTS);
        awaitInserts();
        round.failedWrite().ifPresent(role -> failWrite(role.host(byRole)));
        for (Phase phase : round.phases()) {
            apply(phase, byRole);
        }
        List<Host> cut = round.cut().stream().map(role -> role.host(byRole)).toList();
        cut.forEach(Host::powerOff);
        history.accept("cut the power of " + cut + " after " + inserts.summary());
        byRole.forEach(host -> host.disk().resume());
        for (int i = 0; i < cut.size(); i++) {
            cut.get(i).powerOn(round.survivingShare(), round.pageSeed() + i);
        }
        return cut;
    }

    void restart(Round round, List<Host> cut) {
        inserts.setLoad(round.maxDocumentBytes(), PAUSE_DURING_RESTARTS);
        cut.subList(0, cut.size() - 1).forEach(Host::start);
        if (round.checksMajority()) {
            check("without " + cut.getLast());
        }
        cut.getLast().start();
        check("with all hosts");
    }

    private void failWrite(Host host) {
        host.failNextWrite("");
        deployment.await("a write on " + host, () -> !host.disk().isFailurePending());
        history.accept("failed a write on " + host);
        pauseUnless(EXIT_WAIT, () -> !host.members().stream().allMatch(Member::isAlive));
        deployment.awaitHealthy();
        awaitInserts();
    }

    private void apply(Phase phase, List<Host> byRole) {
        byRole.forEach(host -> host.disk().resume());
        for (Role role : phase.disks()) {
            Disk disk = role.host(byRole).disk();
            switch (phase.stall()) {
                case SLOW_FLUSHES -> disk.delayFlushes(phase.flushDelayMillis());
                case FLUSHES -> disk.stallFlushes();
                case WRITES -> disk.stallWrites();
            }
        }
        int before = inserts.acknowledged();
        pauseUnless(Duration.ofMillis(phase.millis()), () -> false);
        history.accept(inserts.acknowledged() - before + " inserts were acknowledged during " + phase);
    }

    private void check(String hosts) {
        deployment.awaitHealthy();
        deployment.await("a read of all inserts " + hosts, () -> {
            inserts.check(client, hosts);
            return true;
        });
        history.accept("found all inserts " + hosts);
    }

    private void awaitInserts() {
        int target = inserts.acknowledged() + 10;
        deployment.await("inserts to be acknowledged", () -> inserts.acknowledged() >= target);
    }

    private static void pauseUnless(Duration duration, BooleanSupplier done) {
        long end = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - end < 0 && !done.getAsBoolean()) {
            LockSupport.parkNanos(10_000_000);
        }
    }
}
