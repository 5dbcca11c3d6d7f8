package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.write.Indexer;
import java.util.List;

/**
 * Implements {@code validate}. It always reads all records and indexes, and repairs nothing.
 *
 * <pre>{ validate: name }  →  { ns, nrecords, nIndexes, keysPerIndex, indexDetails, valid, errors, warnings, … }</pre>
 */
public final class ValidateCommand extends DeclaredCommand<ValidateCommand.Request> {
    record Request(Namespace namespace, boolean checkBson) {}

    private final Indexer indexer;
    private final QueryContexts contexts;
    private final SnapshotOpener reading;
    private final BackgroundScheduler background;

    public ValidateCommand(
            SnapshotOpener reading, Indexer indexer, QueryContexts contexts, BackgroundScheduler background) {
        super(DiagnosticSpecs.VALIDATE.withParser(ValidateCommand::parseRequest));
        this.reading = reading;
        this.indexer = indexer;
        this.contexts = contexts;
        this.background = background;
    }

    private static Request parseRequest(Fields fields) {
        boolean full = fields.bool("full", false);
        IgnoredOptions.acceptBoolean(fields, "background");
        IgnoredOptions.acceptBoolean(fields, "scandata"); // Obsolete, but PyMongo still sends it.

        IgnoredOptions.acceptBoolean(fields, "metadata");
        return new Request(
                new Namespace(fields.database(), fields.collection()), fields.bool("checkBSONConformance", full));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        Namespace namespace = request.namespace();
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            ReadableCollection entry = opened.collection()
                    .orElseThrow(() ->
                            NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist to validate.", namespace));
            DocumentCompliance compliance =
                    new DocumentCompliance(entry, contexts.create(operation::checkAlive), request.checkBson());
            Validation found = new Validation(opened.snapshot(), entry, indexer, operation)
                    .inspecting(compliance)
                    .pacedBy(background)
                    .run();
            RawBuilder reply = new RawBuilder()
                    .put("ns", namespace.toString())
                    .put("uuid", entry.uuidValue())
                    .put("nInvalidDocuments", Math.clamp(found.malformed(), 0, Integer.MAX_VALUE))
                    .put("nNonCompliantDocuments", Math.clamp(compliance.count(), 0, Integer.MAX_VALUE))
                    .put("nrecords", found.records())
                    .put("nIndexes", entry.indexes().size())
                    .openDocument("keysPerIndex");
            for (IndexEntry index : entry.indexes()) {
                if (found.keysPerIndex().containsKey(index.name())) {
                    reply.put(index.name(), found.keysPerIndex().get(index.name()));
                }
            }
            reply.close().openDocument("indexDetails");
            for (IndexEntry index : entry.indexes()) {
                boolean valid = found.isValid(index);
                reply.openDocument(index.name()).put("valid", valid).close();
            }
            reply.close().put("valid", found.isValid()).put("repaired", false);
            strings(reply, "warnings", compliance.warnings());
            strings(reply, "errors", found.errors());
            return reply.put("missingIndexEntriesCount", found.missing())
                    .put("extraIndexEntriesCount", found.extra())
                    .build();
        }
    }

    private static void strings(RawBuilder reply, String name, List<String> values) {
        reply.openArray(name);
        for (int i = 0; i < Math.min(100, values.size()); i++) {
            reply.put(Integer.toString(i), values.get(i));
        }
        reply.close();
    }
}
