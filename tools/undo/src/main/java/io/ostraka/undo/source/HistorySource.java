package io.ostraka.undo.source;

import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoException;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads past states from the deployment's snapshot history. Not thread-safe. */
@NullMarked
public final class HistorySource implements Source {
    private static final Set<Integer> UNAVAILABLE = Stream.of(
                    ErrorCode.SNAPSHOT_TOO_OLD, ErrorCode.MIGRATION_CONFLICT, ErrorCode.SHARD_NOT_FOUND)
            .map(ErrorCode::number)
            .collect(Collectors.toUnmodifiableSet());

    /** A millisecond or two of cluster time. */
    private static final long FIRST_STEP = 1L << 22;

    private static final int PROBED_COLLECTIONS = 5;

    private final Deployment deployment;
    private final Scope scope;
    private @Nullable String reach;

    public HistorySource(Deployment deployment, Scope scope) {
        this.deployment = deployment;
        this.scope = scope;
    }

    @Override
    public String name() {
        return "the snapshot history";
    }

    @Override
    public Resolved resolve(RequestedTime requested) {
        BsonTimestamp wanted = deployment.clusterTime(requested);
        BsonTimestamp time = wanted;
        for (List<BsonDocument> running = running(time); !running.isEmpty(); running = running(time)) {
            time = timeBefore(running.getFirst(), time);
        }
        return new Resolved(time, deployment.describe(time), !time.equals(wanted));
    }

    @Override
    public boolean isDuringDdl(BsonTimestamp time) {
        return !running(time).isEmpty();
    }

    private BsonTimestamp timeBefore(BsonDocument operation, BsonTimestamp during) {
        Predicate<BsonTimestamp> isRunning = time -> {
            try {
                return running(time).contains(operation);
            } catch (UnavailableException e) {
                return false; // A step can pass the start of the history, although the operation began after it.
            }
        };
        BsonTimestamp earlier = during;
        for (long step = FIRST_STEP; isRunning.test(earlier); step *= 2) {
            earlier = new BsonTimestamp(during.getValue() - step);
        }
        return new BsonTimestamp(Bisection.first(earlier, during, 1, isRunning).getValue() - 1);
    }

    /** Returns the destructive DDL operations on the scope that were running at a time. */
    private List<BsonDocument> running(BsonTimestamp time) {
        return read(
                time,
                reader -> scope.databases().stream()
                        .flatMap(database -> Bsons.documents(reader.listing(database), "running").stream())
                        .filter(operation -> scope.isAffectedBy(text(operation, "ns")))
                        .toList());
    }

    @Override
    public State at(BsonTimestamp time) {
        return new State() {
            @Override
            public <T> T read(Function<StateReader, T> work) {
                return HistorySource.this.read(time, work);
            }
        };
    }

    private <T> T read(BsonTimestamp time, Function<? super LiveReader, T> work) {
        return deployment.workers().retry(() -> {
            try {
                return work.apply(new LiveReader(deployment.endpoint(), scope, Optional.of(time)));
            } catch (MongoException e) {
                if (e.getCode() == ErrorCode.SNAPSHOT_TOO_OLD.number()) {
                    throw new UnavailableException(Failures.describe(e));
                }
                throw UNAVAILABLE.contains(e.getCode()) ? new UnavailableException(Failures.describe(e), e) : e;
            }
        });
    }

    @Override
    public String reach() {
        if (reach == null) {
            BsonTimestamp now = deployment.workers().retry(deployment.endpoint()::now);
            List<CollectionInfo> probed = probed(deployment.present(scope));
            BsonTimestamp first =
                    Bisection.first(new BsonTimestamp(0), now, Bisection.COARSE, time -> covers(time, probed));
            reach = first.getTime() == 0
                    ? "The snapshot history reaches back to the start of the deployment."
                    : "The snapshot history reaches back to " + deployment.describe(first) + ".";
        }
        return reach;
    }

    @Override
    public boolean covers(BsonTimestamp time) {
        try {
            BsonTimestamp resolved =
                    resolve(new RequestedTime.ClusterTime(time)).time();
            return covers(resolved, probed(at(resolved)));
        } catch (UnavailableException e) {
            return false;
        }
    }

    private static List<CollectionInfo> probed(State state) {
        return state.read(StateReader::collections).stream()
                .filter(each -> !each.isView())
                .limit(PROBED_COLLECTIONS)
                .toList();
    }

    private boolean covers(BsonTimestamp time, List<CollectionInfo> collections) {
        try {
            var _ = running(time);
            return read(time, reader -> {
                collections.forEach(collection ->
                        reader.read(collection.namespace(), scope.filter()).close());
                return true;
            });
        } catch (UnavailableException e) {
            return false;
        }
    }
}
