package io.ostraka.node.command.index;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.CreateIndexesRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.member.Member;
import io.ostraka.node.transaction.TransactionWriter;
import io.ostraka.query.index.IndexDefinition;
import java.util.List;

/**
 * Implements {@code createIndexes}, and waits until the indexes are ready.
 *
 * <pre>
 * { createIndexes: name, indexes: [ { key, name, unique?, sparse?, … }, … ] }
 *   →  { numIndexesBefore, numIndexesAfter, createdCollectionAutomatically?, note? }
 * </pre>
 */
public final class CreateIndexesCommand extends DeclaredCommand<CreateIndexesRequest> {
    private final Member member;

    public CreateIndexesCommand(Member member) {
        super(CatalogSpecs.CREATE_INDEXES);
        this.member = member;
    }

    @Override
    public RawDocument run(CreateIndexesRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        member.settings().guard().arrive(operation, namespace);
        List<RawDocument> specs = request.indexes().stream()
                .map(spec -> request.ignoresUnknown() ? IndexDefinition.known(spec) : spec)
                .toList();
        List<IndexDefinition> definitions = IndexSpecs.resolve(member, namespace, specs);
        IndexWriter.Created created = member.transactions()
                .of(operation)
                .map(transaction -> new TransactionWriter(member.parts(), transaction, operation)
                        .createIndexes(namespace, definitions))
                .orElseGet(() -> member.indexes().create(namespace, definitions, operation));
        RawBuilder reply =
                new RawBuilder().put("numIndexesBefore", created.before()).put("numIndexesAfter", created.after());
        if (created.createdCollection() || created.before() != created.after()) {
            reply.put("createdCollectionAutomatically", created.createdCollection());
        }
        if (created.before() == created.after()) {
            reply.put("note", "all indexes already exist");
        }
        return reply.build();
    }
}
