package io.ostraka.sync.transfer;

import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.RetryQueue;
import io.ostraka.sync.state.StateStore;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The two deployments and the resources of a run. */
@NullMarked
public record Sides(Endpoint source, Endpoint target, Workers workers, Output output) {
    public StateStore store() {
        return new StateStore(target);
    }

    public RetryQueue retries() {
        return new RetryQueue(source, target);
    }

    public Sides reversed() {
        return new Sides(target, source, workers, output);
    }

    /** Returns the target's sync, and rejects one of another source or with other options. */
    public Optional<Job> job(Scope given) {
        Optional<Job> job = workers.retry(store()::job);
        if (job.isPresent() && !job.get().source().equals(source.identity())) {
            throw new SyncException("The target has a sync from another source. End it with 'ostraka sync abort'.");
        }
        if (job.isPresent() && !given.agreesWith(job.get().scope())) {
            throw new SyncException(
                    "The sync was started with other --include, --exclude or --plan options. Omit them to resume it.");
        }
        return job;
    }
}
