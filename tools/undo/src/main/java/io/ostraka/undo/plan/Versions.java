package io.ostraka.undo.plan;

import io.ostraka.sync.client.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What one state is known to hold under one {@code _id}. Not thread-safe. */
@NullMarked
final class Versions {
    /** A saved document. {@code matches} says whether it matches the scope's filter, and thereby which file holds it. */
    record Version(ByteBuffer shardKey, Digest digest, long offset, boolean matches) {}

    /** The key of a lookup that was not limited to a shard key. */
    static final ByteBuffer ANY_KEY = ByteBuffer.allocate(0);

    private final List<Version> all = new ArrayList<>(1);
    private final List<ByteBuffer> probedKeys = new ArrayList<>(0);

    /** Takes the matching documents first. A lookup finds them again, and is repeated after an error. */
    void add(Version version) {
        if (version.matches()
                || all.stream().noneMatch(known -> known.shardKey().equals(version.shardKey()))) {
            all.add(version);
        }
    }

    void markProbed(ByteBuffer shardKey) {
        probedKeys.add(shardKey);
    }

    List<Version> all() {
        return all;
    }

    List<Version> withKey(ByteBuffer shardKey) {
        return all.stream()
                .filter(version -> version.shardKey().equals(shardKey))
                .toList();
    }

    /** Returns the documents whose shard key the other state lacks. */
    List<Version> unpairedIn(Versions other) {
        return all.stream()
                .filter(version -> other.withKey(version.shardKey()).isEmpty())
                .toList();
    }

    /** Whether a lookup would find nothing new for a document of the other state. */
    boolean isProbed(Version counterpart, boolean fixedShardKeys) {
        return probedKeys.contains(ANY_KEY) || (fixedShardKeys && probedKeys.contains(counterpart.shardKey()));
    }
}
