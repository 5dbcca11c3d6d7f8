package io.ostraka.sync.run;

import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.state.StateStore;
import io.ostraka.sync.transfer.Sides;
import io.ostraka.sync.verify.CatchUp;
import io.ostraka.sync.verify.Verifier;
import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Implements {@code ostraka sync verify}. */
@NullMarked
public record VerifyRun(Sides sides, boolean repair) {
    /** Returns whether both sides are equal. */
    public boolean run(Scope given) {
        Optional<Job> job = sides.job(given);
        Scope scope = job.map(Job::scope).orElse(given);
        boolean following = job.isPresent() && !job.get().phase().isDecided();
        if (new StateStore(sides.source())
                .job()
                .filter(other -> !other.phase().isDecided()
                        && other.source().equals(sides.target().identity()))
                .isPresent()) {
            throw new SyncException("The sync runs in the opposite direction. Swap --from and --to.");
        }
        if (repair && !following) {
            throw new SyncException("--repair needs a sync that has not been cut over.");
        }
        if (following && job.orElseThrow().completePosition().isEmpty()) {
            throw new SyncException("The copy has not finished. Verify when the sync is following.");
        }
        boolean late = !sides.source().isOstraka()
                && job.filter(done -> done.phase().isDecided() && !done.reverses())
                        .filter(done -> sides.workers().retry(new LateWrites(sides, done)::report))
                        .isPresent();
        if (sides.store().beginVerification(sides.source().identity() + " " + following)) {
            sides.output().result("Resuming an interrupted verification.");
        }
        Verifier verifier = sides.workers().retry(() -> compare(scope, following));
        sides.workers().retryStep(sides.store()::endVerification);
        boolean equal = verifier.differences() == 0;
        sides.output()
                .result("Compared " + verifier.compared() + " documents. "
                        + (equal ? "No differences." : "Differences: " + verifier.differences() + ".")
                        + (repair && !equal ? " The sync will copy these documents again." : ""));
        return equal && !late;
    }

    private Verifier compare(Scope scope, boolean following) {
        Verifier verifier = new Verifier(sides, scope, CatchUp.ofRunningSync(sides), repair);
        verifier.compareDefinitions(following);
        Collection<Definition> collections =
                scope.wanted(sides.source(), sides.target()).values();
        verifier.compareDocuments(collections);
        collections.stream()
                .filter(Definition::isCopiedAtCutover)
                .map(Definition::namespace)
                .forEach(namespace -> {
                    if (following) {
                        sides.output()
                                .result(namespace + " is not compared yet: it is copied and verified at cutover.");
                    } else {
                        verifier.compareWhole(namespace);
                    }
                });
        return verifier;
    }
}
