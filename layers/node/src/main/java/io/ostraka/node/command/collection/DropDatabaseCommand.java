package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.local.Profiles;

/**
 * Implements {@code dropDatabase}.
 *
 * <pre>{ dropDatabase: 1 }  →  { dropped: name }</pre>
 *
 * A missing database is not an error.
 */
public final class DropDatabaseCommand extends DeclaredCommand<String> {
    private final CollectionWriter collectionWriter;
    private final Profiles profiles;

    public DropDatabaseCommand(CollectionWriter collectionWriter, Profiles profiles) {
        super(CatalogSpecs.DROP_DATABASE.withParser(DropDatabaseCommand::parseRequest));
        this.collectionWriter = collectionWriter;
        this.profiles = profiles;
    }

    private static String parseRequest(Fields fields) {
        String database = fields.database();
        if (database.equals("admin") || database.equals("config") || database.equals("local")) {
            throw ILLEGAL_OPERATION.because("Dropping the '%s' database is prohibited.", database);
        }
        return database;
    }

    @Override
    public RawDocument run(String database, Operation operation) {
        RawBuilder reply = new RawBuilder();
        profiles.databaseDropped(database);
        if (collectionWriter.dropDatabase(database, true, operation) > 0) {
            reply.put("dropped", database);
        }
        return reply.build();
    }
}
