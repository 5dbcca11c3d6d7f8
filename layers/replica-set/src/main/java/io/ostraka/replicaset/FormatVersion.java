package io.ostraka.replicaset;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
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

    private record Support(int version, Optional<String> limitedBy) {}

    private final ReplicaSet set;

    /** The version when it was last read. Maintenance reads it once a second. */
    private volatile int known = DataFormat.FIRST;

    private volatile Consumer<Operation> upgradeCheck = _ -> {};

    FormatVersion(ReplicaSet set) {
        this.set = set;
    }

    public int current() {
        int version = known;
        if (version < DataFormat.LATEST) {
            version = set.parts().data().format();
            known = version;
        }
        return version;
    }

    /** Reads no storage, so it may lag for a moment after an upgrade. */
    public int known() {
        return known;
    }

    /** Sets a further condition for {@link #upgrade}. The check throws to reject it. */
    public void checkUpgradeWith(Consumer<Operation> check) {
        upgradeCheck = check;
    }

    /** Enables the newest format. Fails with IncompatibleServerVersion unless every member confirms support for it. */
    public void upgrade(Operation operation) {
        if (current() < DataFormat.LATEST) {
            upgradeCheck.accept(operation);
            set.changes().change(() -> {
                Support support = support(operation);
                if (support.limitedBy().isPresent()) {
                    throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                            "Cannot enable data format %d: member %s is unreachable or runs an older release. Upgrade and start it, then retry.",
                            DataFormat.LATEST, support.limitedBy().get());
                }
                enable(support.version(), operation);
            });
        }
    }

    /** Enables the newest format that all members support, and returns the host of a member that supports no newer one. */
    Optional<String> tryUpgrade(Operation operation) {
        Support support = support(operation);
        if (support.version() > current()) {
            enable(support.version(), operation);
        }
        return support.limitedBy();
    }

    private Support support(Operation operation) {
        List<ReplicaSetConfig.Member> members =
                set.known().map(each -> each.config().members()).orElse(List.of());
        int common = DataFormat.LATEST;
        Optional<String> oldest = Optional.empty();
        for (ReplicaSetConfig.Member member : members) {
            int supported = set.self().equals(Optional.of(member))
                    ? DataFormat.LATEST
                    : set.monitor()
                            .status(member, operation)
                            .map(FormatVersion::supportedBy)
                            .orElse(DataFormat.FIRST);
            if (supported < common) {
                common = supported;
                oldest = Optional.of(member.host());
            }
        }
        return new Support(common, oldest);
    }

    private void enable(int version, Operation operation) {
        set.parts().data().enableFormat(version, operation);
        known = version;
    }

    /** Rejects a new member that cannot read the current format. */
    void checkJoining(String host, BsonDocument about) {
        if (supportedBy(about) < current()) {
            throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                    "Cannot add %s: its release does not support data format %d. Upgrade it first.", host, current());
        }
    }

    /** Returns the newest format that a member's status reports. */
    public static int supportedBy(BsonDocument about) {
        return about.getInt32(SUPPORTED_FIELD, new BsonInt32(DataFormat.FIRST)).getValue();
    }
}
