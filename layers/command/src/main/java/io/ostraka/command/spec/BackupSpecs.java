package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.admin;

import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import org.jspecify.annotations.NullMarked;

/** Declarations of the commands behind {@code ostraka backup}. A router takes a {@code shard}, and a {@code member} other than its primary. */
@NullMarked
public final class BackupSpecs {
    private static final String ACTION = "readBackupFile";

    /** {@code {backupTopology: 1} → {shards} | {clusterMember}}. With a {@code shard}, it returns {@code {hosts, primary}}. */
    public static final CommandSpec<Fields> TOPOLOGY = CommandSpec.of("backupTopology", admin(ACTION, READ));

    /** {@code {backupLease: id, from?, seconds, maxBytes} → {replicaSet, identity, from, end}}. Zero seconds releases. */
    public static final CommandSpec<Fields> LEASE = CommandSpec.of("backupLease", admin(ACTION, WRITE));

    /** {@code {backupCheckpoint: id, release?} → {time, files: [{name, id, size}], erasedBefore?}}. */
    public static final CommandSpec<Fields> CHECKPOINT =
            CommandSpec.of("backupCheckpoint", admin(ACTION, READ)).with(CommandTrait.AUDITED);

    /** {@code {backupReadFile: id, file, offset} → {crc, data}}. With {@code verify: true}, only the whole file's {@code crc}. */
    public static final CommandSpec<Fields> READ_FILE = CommandSpec.of("backupReadFile", admin(ACTION, READ));

    /** {@code {backupReadLog: id, offset, end} → {crc, data}}. */
    public static final CommandSpec<Fields> READ_LOG = CommandSpec.of("backupReadLog", admin(ACTION, READ));

    /** {@code {backupProgress: timestamp | "reset", oldest?, continuous?}}. Records which cluster times the backups can be restored to. */
    public static final CommandSpec<Fields> PROGRESS = CommandSpec.of("backupProgress", admin(ACTION, WRITE));

    private BackupSpecs() {}
}
