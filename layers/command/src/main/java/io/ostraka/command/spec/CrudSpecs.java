package io.ostraka.command.spec;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.CONTROL;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static io.ostraka.command.dispatch.CommandRequirements.Kind.WRITE;
import static io.ostraka.command.dispatch.CommandRequirements.admin;
import static io.ostraka.command.dispatch.CommandRequirements.database;
import static io.ostraka.command.dispatch.CommandRequirements.read;
import static io.ostraka.command.dispatch.CommandRequirements.write;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.CountRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.request.read.ExplainRequest;
import io.ostraka.command.request.read.FileMd5Request;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import org.jspecify.annotations.NullMarked;

/** Declarations of queries, writes and cursors. */
@NullMarked
public final class CrudSpecs {
    public static final CommandSpec<AggregateRequest> AGGREGATE =
            CommandSpec.of("aggregate", read("find")).withParser(AggregateRequest::parse);
    public static final CommandSpec<Fields> APPLY_OPS = CommandSpec.of("applyOps", admin("applyOps", WRITE));
    public static final CommandSpec<BulkWriteRequest> BULK_WRITE =
            CommandSpec.of("bulkWrite", admin("insert", WRITE)).withParser(BulkWriteRequest::parse);
    public static final CommandSpec<CountRequest> COUNT =
            CommandSpec.of("count", read("find")).withParser(CountRequest::parse);
    public static final CommandSpec<DeleteRequest> DELETE =
            CommandSpec.of("delete", write("remove")).withParser(DeleteRequest::parse);
    public static final CommandSpec<DistinctRequest> DISTINCT =
            CommandSpec.of("distinct", read("find")).withParser(DistinctRequest::parse);
    public static final CommandSpec<ExplainRequest> EXPLAIN =
            CommandSpec.of("explain", database("find", READ)).withParser(ExplainRequest::parse);
    public static final CommandSpec<FileMd5Request> FILEMD5 =
            CommandSpec.of("filemd5", database("find", READ)).withParser(FileMd5Request::parse);
    public static final CommandSpec<FindRequest> FIND =
            CommandSpec.of("find", read("find")).withParser(FindRequest::parse);
    public static final CommandSpec<FindAndModifyRequest> FIND_AND_MODIFY =
            CommandSpec.of("findAndModify", write("update"), "findandmodify").withParser(FindAndModifyRequest::parse);
    public static final CommandSpec<Fields> GET_MORE = CommandSpec.of("getMore", database("find", READ));
    public static final CommandSpec<InsertRequest> INSERT =
            CommandSpec.of("insert", write("insert")).withParser(InsertRequest::parse);
    public static final CommandSpec<Fields> KILL_CURSORS = CommandSpec.of(
            "killCursors",
            new CommandRequirements("killCursors", CommandRequirements.Scope.COLLECTION, false, false, CONTROL));
    public static final CommandSpec<UpdateRequest> UPDATE =
            CommandSpec.of("update", write("update")).withParser(UpdateRequest::parse);

    private CrudSpecs() {}
}
