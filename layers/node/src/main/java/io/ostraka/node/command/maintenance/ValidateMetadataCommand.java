package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.API_STRICT_ERROR;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.StableApi;
import io.ostraka.command.request.catalog.ValidateMetadataRequest;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.AccessMethod;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/** {@code validateDBMetadata}: see {@link ValidateMetadataRequest}. */
public final class ValidateMetadataCommand extends DeclaredCommand<ValidateMetadataRequest> {
    private final Snapshots snapshots;

    public ValidateMetadataCommand(Snapshots snapshots) {
        super(DiagnosticSpecs.VALIDATE_DB_METADATA);
        this.snapshots = snapshots;
    }

    @Override
    public RawDocument run(ValidateMetadataRequest request, Operation operation) {
        BsonArray errors = new BsonArray();
        for (CollectionEntry entry : snapshots.catalog().all()) {
            boolean meant =
                    request.asked().map(entry.namespace().database()::equals).orElse(true)
                            && (request.collections().isEmpty()
                                    || request.collections()
                                            .contains(entry.namespace().collection()));
            if (meant && request.strict()) {
                check(entry, errors);
            }
        }
        return new RawBuilder().put("apiVersionErrors", errors).build();
    }

    private static void check(CollectionEntry entry, BsonArray errors) {
        for (BsonValue stage : entry.options().getArray("pipeline", new BsonArray())) {
            String name = stage.asDocument().getFirstKey();
            if (!StableApi.hasStage(name)) {
                add(entry, "stage " + name + " is not allowed with 'apiStrict: true' in API Version 1", errors);
            }
        }
        for (IndexEntry index : entry.indexes()) {
            if (index.definition().method() instanceof AccessMethod.Text
                    || index.definition().sparse()) {
                add(entry, "The index with name " + index.name() + " is not allowed in API version 1.", errors);
            }
        }
    }

    private static void add(CollectionEntry entry, String message, BsonArray errors) {
        errors.add(new BsonDocument("ns", new BsonString(entry.namespace().toString()))
                .append("code", new org.bson.BsonInt32(API_STRICT_ERROR.number()))
                .append("codeName", new BsonString(API_STRICT_ERROR.codeName()))
                .append("errmsg", new BsonString(message)));
    }
}
