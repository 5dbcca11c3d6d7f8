package io.ostraka.replicaset;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.raft.LogReplay;
import io.ostraka.storage.Engine;
import io.ostraka.storage.directory.FolderRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a member into a replica set of one after an operator has renamed its Raft log to {@code raft.recover}; see
 * docs/runbooks/lost-majority.md. The directory exists until the new configuration is stored, so a restart resumes the work.
 */
@NullMarked
final class MajorityLossRecovery {
    static final String REQUESTED = "raft.recover";

    private static final String APPLIED = "raft.applied";

    /** The file in {@link #APPLIED} with the cluster time of the last write that the recovery kept. */
    private static final String KEPT_THROUGH = "kept-through";

    /** The file beside the log with the {@link Intent} of {@code recoverCluster}. */
    private static final String INTENT = "intent";

    private static final Logger LOG = LoggerFactory.getLogger(MajorityLossRecovery.class);

    private MajorityLossRecovery() {}

    /**
     * Lets a restart finish a {@link PlannedRecovery}. Without it, the member would take itself for a copy.
     *
     * @param config a configuration of only this member
     */
    record Intent(UUID replaced, StoredConfig config, List<String> lost, boolean mayLoseWrites) {
        private String toJson() {
            return new BsonDocument("replaced", new BsonString(replaced.toString()))
                    .append("config", config.toBson())
                    .append(
                            "lost",
                            new BsonArray(lost.stream().map(BsonString::new).toList()))
                    .append("mayLoseWrites", BsonBoolean.valueOf(mayLoseWrites))
                    .toJson(JsonWriterSettings.builder()
                            .outputMode(JsonMode.EXTENDED)
                            .build());
        }

        private static Intent parse(String json) {
            BsonDocument stored = BsonDocument.parse(json);
            return new Intent(
                    UUID.fromString(stored.getString("replaced").getValue()),
                    StoredConfig.of(stored.getDocument("config")),
                    stored.getArray("lost").stream()
                            .map(member -> member.asString().getValue())
                            .toList(),
                    stored.getBoolean("mayLoseWrites").getValue());
        }

        /** Returns the documents that record this recovery. */
        List<BsonDocument> decision(ReplicaSet set, long keptThrough, RecoveryRecord.@Nullable Inspection inspection) {
            List<BsonDocument> documents = new ArrayList<>(set.history().supersedingKnown());
            RecoveryRecord recovery = new RecoveryRecord(
                    keptThrough, set.parts().clock().wallMillis(), lost, mayLoseWrites, inspection, false);
            documents.add(
                    RecoveryRecord.of(set).map(recovery::after).orElse(recovery).toStored());
            return documents;
        }
    }

    /** Applies the log of a running member that has left its group. */
    static void start(ReplicaSet set, Optional<Intent> intent) {
        Path member = set.parts().folder();
        try {
            Files.move(RaftFolder.of(member), member.resolve(REQUESTED), StandardCopyOption.ATOMIC_MOVE);
            if (intent.isPresent()) {
                Durable.replace(
                        member.resolve(REQUESTED).resolve(INTENT), intent.get().toJson());
            }
            Durable.sync(member);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        runIfRequested(member, set.parts().data(), set.parts().engine());
    }

    static boolean isUnderWay(Path member) {
        return Files.exists(member.resolve(REQUESTED)) || Files.exists(member.resolve(APPLIED));
    }

    /** Applies the log, if there is one. */
    static void runIfRequested(Path member, MemberData data, Engine engine) {
        applyLog(member, data.state(), engine);
        Path keptThrough = member.resolve(APPLIED).resolve(KEPT_THROUGH);
        try {
            if (Files.exists(member.resolve(APPLIED)) && !Files.exists(keptThrough)) {
                Durable.replace(keptThrough, Long.toString(data.time()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void applyLog(Path member, ReplicatedState state, Engine engine) {
        Path log = member.resolve(REQUESTED);
        if (!Files.exists(log)) {
            return;
        }
        try {
            Optional<UUID> incarnation = RaftFolder.groupIn(log);
            if (RaftFolder.group(member).isPresent()
                    || (incarnation.isEmpty() && !Directories.list(log, ".*").isEmpty())) {
                throw new FolderRefused("Cannot recover from " + log
                        + ": it must hold the member's only Raft log. Rename raft/ instead of copying it.");
            }
            if (incarnation.isPresent()) {
                LogReplay.run(log.resolve(incarnation.get().toString()), incarnation.get(), state);
                engine.flush();
            }
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_170,
                    "Applied {directory} up to index {index}; continuing as a replica set of one",
                    log,
                    state.applied().index());
            // A partly deleted log would look damaged.
            Directories.delete(member.resolve(APPLIED));
            Files.move(log, member.resolve(APPLIED), StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(member);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Throws {@link FolderRefused} unless a member without a Raft log is the only one, or is being recovered. */
    static void checkMayStartAlone(Path member, StoredConfig known, UUID self) {
        if (!known.hasOnly(self) && !Files.exists(member.resolve(APPLIED))) {
            throw new FolderRefused(
                    "The Raft log in " + RaftFolder.of(member) + " is missing, and replica set "
                            + known.config().name()
                            + " has other members. Put it back. If it is lost and the others have a primary, see docs/runbooks/lost-disk.md; if not, see docs/runbooks/lost-majority.md.");
        }
    }

    /** Detaches the member under a new configuration, or follows its intent. Idempotent. Must run before the member serves requests. */
    static void finish(ReplicaSet set, Operation operation) {
        Path member = set.parts().folder();
        if (!Files.exists(member.resolve(APPLIED))) {
            return;
        }
        // A restored member has data, but no stored configuration.
        boolean initiated = set.known().isPresent() || (set.parts().opening().waits() && set.hadData());
        if (Files.exists(member.resolve(APPLIED).resolve(INTENT))) {
            followIntent(set, member.resolve(APPLIED), operation);
        } else if (initiated && set.group().isAlone()) {
            ReplicaSetConfig original = set.config().orElseThrow();
            set.identity().detach(set.identity().aloneHere(original), original, operation);
        }
        end(set, operation);
    }

    private static void followIntent(ReplicaSet set, Path applied, Operation operation) {
        try {
            Intent intent = Intent.parse(Files.readString(applied.resolve(INTENT)));
            if (!set.superseded()
                    .all()
                    .contains(new BsonString(intent.replaced().toString()))) {
                long keptThrough = Long.parseLong(Files.readString(applied.resolve(KEPT_THROUGH)));
                set.superseded()
                        .record(intent.replaced(), intent.config(), intent.decision(set, keptThrough, null), operation);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends the recovery, once the new configuration is stored. */
    static void end(ReplicaSet set, Operation operation) {
        Path member = set.parts().folder();
        Path keptThrough = member.resolve(APPLIED).resolve(KEPT_THROUGH);
        try {
            if (set.group().isAlone()) {
                set.parts().data().removeHistoryAfter(Long.parseLong(Files.readString(keptThrough)), operation);
            }
            Directories.delete(member.resolve(APPLIED));
            Durable.sync(member);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
