package io.ostraka.query.group;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A hash table of groups by their encoded keys, in insertion order. A lookup allocates no key. Not thread-safe. */
@NullMarked
final class GroupTable {
    private static final int INITIAL_CAPACITY = 16;

    private final Collation collation;
    private final long seed;
    private final KeyStringBuilder probe = KeyString.builder();
    private int probeHash;

    /** Open addressing, at most half full. */
    private @Nullable GroupState[] entries = new GroupState[INITIAL_CAPACITY];

    private final ArrayList<GroupState> groups = new ArrayList<>();

    GroupTable(RunContext context) {
        collation = context.collation();
        seed = context.random().nextLong();
    }

    /** Returns the group of an ID, or null. */
    @Nullable
    GroupState find(BsonValue id) {
        probe.clear().add(collation.fold(id), false);
        return findProbe();
    }

    @Nullable
    GroupState find(RawCursor id) {
        probe.clear().add(collation.fold(id), false);
        return findProbe();
    }

    private @Nullable GroupState findProbe() {
        probeHash = probe.hash(seed);
        for (int at = probeHash; ; at++) {
            GroupState group = entries[at & (entries.length - 1)];
            if (group == null || (group.hash == probeHash && probe.matches(group.key))) {
                return group;
            }
        }
    }

    /** Adds the group that the last {@link #find} did not find, and gives it its key. */
    void add(GroupState group) {
        if (2 * groups.size() >= entries.length) {
            entries = new GroupState[2 * entries.length];
            groups.forEach(this::insert);
        }
        group.key = probe.build().bytes();
        group.hash = probeHash;
        groups.add(group);
        insert(group);
    }

    private void insert(GroupState group) {
        int at = group.hash;
        while (entries[at & (entries.length - 1)] != null) {
            at++;
        }
        entries[at & (entries.length - 1)] = group;
    }

    void clear() {
        entries = new GroupState[INITIAL_CAPACITY];
        groups.clear();
        groups.trimToSize();
    }

    List<GroupState> groups() {
        return groups;
    }
}
