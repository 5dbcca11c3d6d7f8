package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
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
public final class DropDatabaseCommand implements Command<String> {
    private final Member member;

    public DropDatabaseCommand(Member member) {
        this.member = member;
    }

    @Override
    public String name() {
        return "dropDatabase";
    }

    @Override
    public CommandRequirements needs() {
        return CommandRequirements.database("dropDatabase", CommandRequirements.Kind.WRITE);
    }

    @Override
    public String parse(Fields fields) {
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
