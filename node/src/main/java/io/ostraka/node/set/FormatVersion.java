package io.ostraka.node.set;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.storage.Stamp;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/**
 * The replicated data format version of a replica set. A primary writes a format only after it is enabled here, so that
 * members of an older release can still apply its log. A new replica set starts with the newest format; an existing one
 * is raised by {@code setFeatureCompatibilityVersion}. The version never decreases. Thread-safe.
 */
@NullMarked
public final class FormatVersion {
    /** The field in which a member reports the newest format it supports. Absent means format 1. */
    static final String SUPPORTED_FIELD = "maxFormat";

    private final ReplicaSet set;
    private volatile boolean newest;

    FormatVersion(ReplicaSet set) {
        this.set = set;
    }

    public int current() {
        if (newest) {
            return Stamp.FORMAT;
        }
        int stored = StoredFormat.read(set.parts().views());
        newest = stored == Stamp.FORMAT;
        return stored;
    }

    /** Enables the newest format. Fails with IncompatibleServerVersion unless every member confirms support for it. */
    public void upgrade(Operation operation) {
        if (current() < Stamp.FORMAT) {
            set.changes()
                    .change(() -> tryUpgrade(operation).ifPresent(host -> {
                        throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                                "Cannot enable data format %d: member %s is unreachable or runs an older release. Upgrade and start it, then retry.",
                                Stamp.FORMAT, host);
                    }));
        }
    }

    /** Enables the newest format, or returns the host of a member that prevents it. */
    Optional<String> tryUpgrade(Operation operation) {
        List<SetConfig.Member> members =
                set.known().map(known -> known.config().members()).orElse(List.of());
        for (SetConfig.Member member : members) {
            if (!set.self().equals(Optional.of(member))
                    && set.about(member, operation)
                                    .map(FormatVersion::supportedBy)
                                    .orElse(0)
                            < Stamp.FORMAT) {
                return Optional.of(member.host());
            }
        }
        var _ = set.write().run(List.of(ReplicaSet.CONFIG), List.of(), operation, write -> {
            write.put(ReplicaSet.CONFIG, StoredFormat.document(Stamp.FORMAT));
            return true;
        });
        return Optional.empty();
    }

    /** Rejects a new member that cannot read the current format. */
    void checkJoining(String host, BsonDocument about) {
        if (supportedBy(about) < current()) {
            throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                    "Cannot add %s: its release does not support data format %d. Upgrade it first.", host, current());
        }
    }

    private static int supportedBy(BsonDocument about) {
        return about.getInt32(SUPPORTED_FIELD, new BsonInt32(Stamp.FIRST_FORMAT))
                .getValue();
    }
}
