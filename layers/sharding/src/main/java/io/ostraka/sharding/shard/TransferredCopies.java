package io.ostraka.sharding.shard;

import io.ostraka.node.erasure.Erasure;
import io.ostraka.node.erasure.ErasureHold;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.StateCollection;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the copies that migrations and reshardings keep on a shard. A deletion on the owner does not reach them at once. */
@NullMarked
public final class TransferredCopies {
    private TransferredCopies() {}

    /** Returns the earliest wall-clock time of a deletion that each kind of copy may have missed, or 0 if that is unknown. */
    public static Map<ErasureHold, Long> since(Snapshot snapshot) {
        Map<ErasureHold, Long> since = new EnumMap<>(ErasureHold.class);
        Stream.of(
                        StateCollection.MIGRATION_DONORS.all(snapshot).stream().map(MigrationDonorDocument::startTime),
                        StateCollection.MIGRATION_RECIPIENTS.all(snapshot).stream()
                                .map(recipient -> recipient.position().upTo()),
                        StateCollection.RANGE_DELETIONS.all(snapshot).stream().map(RangeDeletionTask::startTime))
                .flatMap(times -> times)
                .forEach(time -> since.merge(ErasureHold.ORPHANS, Erasure.millisOf(time), Math::min));
        if (!StateCollection.RESHARD_DONORS.all(snapshot).isEmpty()
                || snapshot.catalog().all().stream()
                        .anyMatch(collection ->
                                collection.namespace().collection().startsWith("system.resharding."))) {
            since.put(ErasureHold.RESHARDING, 0L);
        }
        return since;
    }
}
