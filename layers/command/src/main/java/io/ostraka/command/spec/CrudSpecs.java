package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandRequirements.read;
import static io.ostraka.command.dispatch.CommandRequirements.write;
import static io.ostraka.command.dispatch.CommandTrait.AT_SNAPSHOT;
import static io.ostraka.command.dispatch.CommandTrait.CROSS_DATABASE_WRITE;
import static io.ostraka.command.dispatch.CommandTrait.DOCUMENT_WRITE;
import static io.ostraka.command.dispatch.CommandTrait.EXPLAINABLE;
import static io.ostraka.command.dispatch.CommandTrait.QUERY;
import static io.ostraka.command.dispatch.CommandTrait.STATEMENT_ON_ADMIN;
import static io.ostraka.command.dispatch.CommandTrait.TRANSACTION_STATEMENT;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.CountRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.request.read.ExplainRequest;
import io.ostraka.command.request.read.FileMd5Request;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.request.read.MapReduceRequest;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Declarations of queries, writes and cursors. */
@NullMarked
public final class CrudSpecs {
    public static final CommandSpec<AggregateRequest> AGGREGATE = CommandSpec.of("aggregate", read("find"))
            .withParser(AggregateRequest::parse)
            .with(QUERY, EXPLAINABLE, AT_SNAPSHOT, TRANSACTION_STATEMENT);
    public static final CommandSpec<Fields> APPLY_OPS =
            CommandSpec.of("applyOps", admin("applyOps", WRITE)).with(CROSS_DATABASE_WRITE);
    public static final CommandSpec<BulkWriteRequest> BULK_WRITE = CommandSpec.of("bulkWrite", admin("insert", WRITE))
            .withParser(BulkWriteRequest::parse)
            .with(DOCUMENT_WRITE, EXPLAINABLE, TRANSACTION_STATEMENT, STATEMENT_ON_ADMIN, CROSS_DATABASE_WRITE);
    public static final CommandSpec<CountRequest> COUNT = CommandSpec.of("count", read("find"))
            .withParser(CountRequest::parse)
            .with(QUERY, EXPLAINABLE);
    public static final CommandSpec<DeleteRequest> DELETE = CommandSpec.of("delete", write("remove"))
            .withParser(DeleteRequest::parse)
            .with(DOCUMENT_WRITE, EXPLAINABLE, TRANSACTION_STATEMENT);
    public static final CommandSpec<DistinctRequest> DISTINCT = CommandSpec.of("distinct", read("find"))
            .withParser(DistinctRequest::parse)
            .with(QUERY, EXPLAINABLE, AT_SNAPSHOT, TRANSACTION_STATEMENT);
    public static final CommandSpec<ExplainRequest> EXPLAIN = CommandSpec.of("explain", database("find", READ))
            .withParser(ExplainRequest::parse)
            .with(AT_SNAPSHOT);
    public static final CommandSpec<FileMd5Request> FILEMD5 =
            CommandSpec.of("filemd5", database("find", READ)).withParser(FileMd5Request::parse);
    public static final CommandSpec<FindRequest> FIND = CommandSpec.of("find", read("find"))
            .withParser(FindRequest::parse)
            .with(QUERY, EXPLAINABLE, AT_SNAPSHOT, TRANSACTION_STATEMENT);
    public static final CommandSpec<FindAndModifyRequest> FIND_AND_MODIFY = CommandSpec.of(
                    "findAndModify", write("update"), "findandmodify")
            .withParser(FindAndModifyRequest::parse)
            .with(DOCUMENT_WRITE, EXPLAINABLE, TRANSACTION_STATEMENT);
    public static final CommandSpec<Fields> GET_MORE = CommandSpec.of("getMore", database("find", READ))
            .with(AT_SNAPSHOT, TRANSACTION_STATEMENT, STATEMENT_ON_ADMIN);
    public static final CommandSpec<InsertRequest> INSERT = CommandSpec.of("insert", write("insert"))
            .withParser(InsertRequest::parse)
            .with(DOCUMENT_WRITE, TRANSACTION_STATEMENT);
    public static final CommandSpec<Fields> KILL_CURSORS = CommandSpec.of(
                    "killCursors",
                    new CommandRequirements("killCursors", CommandRequirements.Scope.COLLECTION, false, false, CONTROL))
            .with(AT_SNAPSHOT, TRANSACTION_STATEMENT, STATEMENT_ON_ADMIN);
    public static final CommandSpec<MapReduceRequest> MAP_REDUCE = CommandSpec.of(
                    "mapReduce", read("find"), "mapreduce")
            .withParser(MapReduceRequest::parse)
            .with(QUERY, EXPLAINABLE);
    public static final CommandSpec<UpdateRequest> UPDATE = CommandSpec.of("update", write("update"))
            .withParser(UpdateRequest::parse)
            .with(DOCUMENT_WRITE, EXPLAINABLE, TRANSACTION_STATEMENT);

    private static final List<CommandSpec<?>> STATEMENTS =
            List.of(FIND, INSERT, UPDATE, DELETE, FIND_AND_MODIFY, BULK_WRITE, AGGREGATE, COUNT, DISTINCT, MAP_REDUCE);

    private CrudSpecs() {}

    /** Whether a command of which only the name or alias is known is a {@link CommandTrait#QUERY}. */
    public static boolean isQuery(String name) {
        return is(name, QUERY);
    }

    public static boolean isDocumentWrite(String name) {
        return is(name, DOCUMENT_WRITE);
    }

    private static boolean is(String name, CommandTrait trait) {
        for (CommandSpec<?> spec : STATEMENTS) {
            if (spec.name().equals(name) || spec.aliases().contains(name)) {
                return spec.traits().contains(trait);
            }
        }
        return false;
    }
}
