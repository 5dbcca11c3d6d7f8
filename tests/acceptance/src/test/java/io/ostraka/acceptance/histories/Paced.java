package io.ostraka.acceptance.histories;

import com.mongodb.client.MongoClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A workload whose clients pause between operations, which leaves CPU time for the processes that a test starts. */
public record Paced(Workload workload, Duration pause) implements Workload {
    /** Returns a condition for a client's loop that pauses before each iteration. */
    public static BooleanSupplier pausing(Duration pause, BooleanSupplier goOn) {
        return () -> {
            LockSupport.parkNanos(pause.toNanos());
            return goOn.getAsBoolean();
        };
    }

    @Override
    public void prepare(MongoClient client) {
        workload.prepare(client);
    }

    @Override
    public List<Worker> workers() {
        return workload.workers().stream()
                .map(worker -> (Worker) (client, goOn) -> worker.work(client, pausing(pause, goOn)))
                .toList();
    }

    @Override
    public void check(MongoClient client, String about) {
        workload.check(client, about);
    }

    @Override
    public String summary() {
        return workload.summary();
    }

    @Override
    public boolean isEnough() {
        return workload.isEnough();
    }
}
