package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.disk.Compactor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * {@code compact}: writes the files of a collection and its indexes anew on this member, without what was deleted.
 *
 * <pre>{ compact: name, dryRun?, force?, freeSpaceTargetMB? }  →  { bytesFreed } </pre>
 *
 * Reads and writes go on. A dry run changes nothing and gives no estimate. A collection smaller than
 * {@code freeSpaceTargetMB} cannot free that much and is skipped. A primary first seals a time series.
 */
public final class CompactCommand extends DeclaredCommand<CompactCommand.Request> {
    record Request(Namespace namespace, boolean dryRun, long targetMegabytes) {}

    private final Compactor compactor;
    private final SnapshotOpener reading;
    private final BiConsumer<CollectionEntry, Operation> sealer;
    private final BooleanSupplier isPrimary;

    public CompactCommand(
            SnapshotOpener reading,
            Compactor compactor,
            BiConsumer<CollectionEntry, Operation> sealer,
            BooleanSupplier isPrimary) {
        super(AdminSpecs.COMPACT.withParser(CompactCommand::parseRequest));
        this.reading = reading;

        this.compactor = compactor;
        this.sealer = sealer;
        this.isPrimary = isPrimary;
    }

    private static Request parseRequest(Fields fields) {
        IgnoredOptions.acceptBoolean(fields, "force");

        return new Request(
                new Namespace(fields.database(), fields.collection()),
                fields.bool("dryRun", false),
                fields.countLong("freeSpaceTargetMB").orElse(0));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        ReadableCollection collection;
        try (SnapshotOpener.Opened opened = reading.open(operation, request.namespace)) {
            collection = opened.collection()
                    .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("collection does not exist: %s", request.namespace));
        }
        if (request.dryRun) {
            return new RawBuilder()
                    .put("note", "RocksDB cannot estimate the space that a compaction would free")
                    .build();
        }

        if (collection instanceof CollectionEntry series && series.isTimeSeries() && isPrimary.getAsBoolean()) {
            sealer.accept(series, operation);
        }
        long freed = compactor.compact(collection, request.targetMegabytes, operation);
        return new RawBuilder().put("bytesFreed", Math.max(0, freed)).build();
    }
}
