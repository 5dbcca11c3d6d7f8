package io.ostraka.node.local;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;

import io.ostraka.command.dispatch.ProfileStore;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.view.Snapshots;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonDocument;

/**
 * What the profiler has seen of each database, as this member's own {@code system.profile}: in memory, so that a secondary has
 * it too and nothing is written for what is only looked at. Safe for many threads.
 */
public final class Profiles implements ProfileStore {
    private static final String NAME = "system.profile";

    /** As in MongoDB. */
    private static final long BYTES = 1 << 20;

    /** What one may be made to hold: it is memory. */
    private static final long BYTES_MAX = 64 << 20;

    /** A command can name any database, so only this many get a profile implicitly. */
    private static final int DATABASES_MAX = 10_000;

    private final AtomicLong addedBytes = new AtomicLong();
    private final Snapshots snapshots;
    private final Set<String> on = ConcurrentHashMap.newKeySet();
    private final Map<String, ProfileCollection> profiles = new ConcurrentHashMap<>();

    public Profiles(Snapshots snapshots) {
        this.snapshots = snapshots;
    }

    /** Whether it is the name of one, there or not. */
    public static boolean isOne(Namespace namespace) {
        return namespace.collection().equals(NAME);
    }

    @Override
    public void profiling(String database, boolean isOn) {
        if (!isOn) {
            on.remove(database);
            return;
        }
        on.add(database);
        ProfileCollection unused =
                profiles.computeIfAbsent(database, _ -> shown(database, ProfileCollection.standard(BYTES)));
    }

    private ProfileCollection shown(String database, BsonDocument options) {
        // Idents of what is shown are told apart by name, too.
        ProfileCollection made = new ProfileCollection(Change.OPLOG - 3, new Namespace(database, NAME), options);
        snapshots.show(made);
        return made;
    }

    @Override
    public void add(String database, RawDocument entry) {
        ProfileCollection profile = profiles.get(database);
        if (profile == null && profiles.size() < DATABASES_MAX) {
            // Profiled from the start of the process on, like all databases.
            profiling(database, true);
            profile = profiles.get(database);
        }
        if (profile != null) {
            profile.add(entry);
        }
        if (addedBytes.addAndGet(entry.size()) > BYTES) {
            addedBytes.set(0);
            if (profiles.values().stream().mapToLong(ProfileCollection::bytes).sum()
                    > HeapShare.PROFILER_ENTRIES.perMember()) {
                profiles.values().forEach(ProfileCollection::halve);
            }
        }
    }

    /**
     * Makes one of a certain size before profiling is turned on.
     *
     * @throws io.ostraka.core.error.CommandException 48 if there is one, 72 if it is not capped, or larger than memory should be
     */
    public void create(Namespace namespace, BsonDocument options) {
        CollectionEntry.Capped bounds = CollectionEntry.Capped.of(options)
                .orElseThrow(() -> INVALID_OPTIONS.because("%s must be a capped collection", namespace));
        if (bounds.bytes() > BYTES_MAX) {
            throw INVALID_OPTIONS.because("%s is kept in memory: its size can be %d at most", namespace, BYTES_MAX);
        }
        ProfileCollection unused = profiles.compute(namespace.database(), (database, there) -> {
            if (there != null) {
                throw NAMESPACE_EXISTS.because(
                        "a collection '%s' already exists; drop it first, with profiling off", namespace);
            }
            return shown(database, options);
        });
    }

    /**
     * Forgets what was seen of a database; false if there is nothing.
     *
     * @throws io.ostraka.core.error.CommandException 20 while it is profiled
     */
    public boolean drop(Namespace namespace) {
        if (on.contains(namespace.database())) {
            throw ILLEGAL_OPERATION.because("turn off profiling before dropping %s collection", namespace);
        }
        snapshots.hide(namespace);
        return profiles.remove(namespace.database()) != null;
    }

    /** A database is gone, and with it what was seen of it, unless it is still profiled. */
    public void databaseDropped(String database) {
        if (!on.contains(database)) {
            boolean unused = drop(new Namespace(database, NAME));
        }
    }

    public void discardBefore(long wallMillis) {
        profiles.values().forEach(profile -> profile.discardBefore(wallMillis));
    }
}
