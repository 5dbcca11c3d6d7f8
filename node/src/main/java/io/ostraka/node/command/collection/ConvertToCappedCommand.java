package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CappedRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.member.Member;
import java.util.OptionalLong;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Implements {@code convertToCapped}, keeping the newest documents and all indexes.
 *
 * <pre>{ convertToCapped: name, size: bytes }  →  { }</pre>
 */
public final class ConvertToCappedCommand implements Command<CappedRequest> {
    private final Member member;

    public ConvertToCappedCommand(Member member) {
        this.member = member;
    }

    @Override
    public String name() {
        return "convertToCapped";
    }

    @Override
    public CommandRequirements needs() {
        return CommandRequirements.write("convertToCapped");
    }

    @Override
    public CappedRequest parse(Fields fields) {
        return CappedRequest.parseConversion(fields);
    }

    @Override
    public RawDocument run(CappedRequest request, Operation operation) {
        operation.refuseInTransaction(name());
        CappedBounds.checkSize("size", OptionalLong.of(request.size()));
        Namespace namespace = new Namespace(request.database(), request.collection());
        member.settings().guard().arrive(operation, namespace);
        BsonDocument command = new BsonDocument("convertToCapped", new BsonString(namespace.collection()))
                .append("size", new BsonInt64(request.size()));
        member.collections()
                .convertToCapped(
                        namespace, entry -> CappedBounds.capped(entry.options(), request.size()), command, operation);
        return RawDocument.EMPTY;
    }
}
