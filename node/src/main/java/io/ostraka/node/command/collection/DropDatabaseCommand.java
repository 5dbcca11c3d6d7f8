package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.member.Member;

/**
 * Implements {@code dropDatabase}.
 *
 * <pre>{ dropDatabase: 1 }  →  { dropped: name }</pre>
 *
 * A missing database is not an error.
 */
public final class DropDatabaseCommand extends DeclaredCommand<String> {
    private final Member member;

    public DropDatabaseCommand(Member member) {
        super(CatalogSpecs.DROP_DATABASE.withParser(DropDatabaseCommand::parseRequest));
        this.member = member;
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
        member.profiles().databaseDropped(database);
        if (member.collections().dropDatabase(database, operation) > 0) {
            member.collections().databaseDropped(database, operation);
            reply.put("dropped", database);
        }
        return reply.build();
    }
}
