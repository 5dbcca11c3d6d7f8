package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.member.Member;
import java.util.Optional;

/**
 * Implements {@code drop}.
 *
 * <pre>{ drop: name }  →  { nIndexesWas, ns }</pre>
 *
 * A missing collection is not an error.
 */
public final class DropCommand extends DeclaredCommand<Namespace> {
    private final Member member;

    public DropCommand(Member member) {
        super(CatalogSpecs.DROP);
        this.member = member;
    }

    @Override
    public RawDocument run(Namespace namespace, Operation operation) {
        member.settings().guard().arrive(operation, namespace);
        if (Profiles.isOne(namespace)) {
            boolean there = member.profiles().drop(namespace);
            return there
                    ? new RawBuilder()
                            .put("nIndexesWas", 0)
                            .put("ns", namespace.toString())
                            .build()
                    : RawDocument.EMPTY;
        }
        Optional<CollectionEntry> entry = member.views().catalog().find(namespace);
        RawBuilder reply = new RawBuilder();
        if ((entry.isPresent() || CollectionUuid.of(operation).isPresent())
                && member.collections().drop(namespace, operation)
                && entry.isPresent()) {
            reply.put("nIndexesWas", entry.get().indexes().size()).put("ns", namespace.toString());
        }
        return reply.build();
    }
}
