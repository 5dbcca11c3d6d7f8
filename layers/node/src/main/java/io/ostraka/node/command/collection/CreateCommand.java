package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.transaction.TransactionWriters;
import io.ostraka.node.view.Snapshots;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonDocument;

/**
 * Implements {@code create}.
 *
 * <pre>
 * { create: name, capped?, size?, max?, validator?, validationLevel?, validationAction?, changeStreamPreAndPostImages? }  →  { }
 * { create: name, timeseries: { timeField, metaField?, granularity? }, expireAfterSeconds? }  →  { }
 * { create: name, clusteredIndex: { key: { _id: 1 }, unique: true }, expireAfterSeconds? }  →  { }
 * { create: name, viewOn: name, pipeline?: [ … ] }  →  { }
 * </pre>
 *
 * An existing collection with the same options is accepted; different options give NamespaceExists.
 */
public final class CreateCommand extends DeclaredCommand<CreateRequest> {
    private static final Set<String> SERVERS_OWN = Set.of("admin", "config", "local");

    private static final Set<String> OF_VIEWS = Set.of("viewOn", "pipeline", "collation");

    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final CollectionWriter collectionWriter;
    private final Profiles profiles;
    private final TransactionWriters transactions;

    public CreateCommand(
            Snapshots snapshots,
            PlacementGuard guard,
            CollectionWriter collectionWriter,
            Profiles profiles,
            TransactionWriters transactions) {
        super(CatalogSpecs.CREATE);
        this.snapshots = snapshots;
        this.guard = guard;
        this.collectionWriter = collectionWriter;
        this.profiles = profiles;
        this.transactions = transactions;
    }

    @Override
    public RawDocument run(CreateRequest request, Operation operation) {
        return run(request, Optional.empty(), operation);
    }

    /** Creates the collection, with the given UUID when a dump preserves it. */
    public RawDocument run(CreateRequest request, Optional<UUID> uuid, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        checkName(namespace);
        BsonDocument options = options(request);
        if (Profiles.isOne(namespace)) {
            profiles.create(namespace, options);
            return RawDocument.EMPTY;
        }
        if (request.viewOn().isPresent()) {
            ResolvedView.check(snapshots.catalog(), namespace, options);
        }
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                uuid, options, CollectionTypeOptions.indexes(options), Optional.empty());
        boolean unused = transactions
                .of(operation)
                .map(transaction -> transaction.create(namespace, definition))
                .orElseGet(() -> collectionWriter.create(namespace, definition, operation));
        return RawDocument.EMPTY;
    }

    /** Rejects system collection names, except those that appear in dumps. */
    private static void checkName(Namespace namespace) {
        boolean known = Profiles.isOne(namespace) || namespace.collection().equals("system.js");
        if (namespace.isSystem() && !known && !SERVERS_OWN.contains(namespace.database())) {
            throw INVALID_NAMESPACE.because("Invalid system namespace: %s", namespace);
        }
    }

    /** Validates and returns the options to store. */
    public static BsonDocument options(CreateRequest request) {
        if (request.viewOn().isPresent()) {
            return view(request, request.viewOn().get());
        }
        if (request.pipeline().isPresent()) {
            throw INVALID_OPTIONS.because("'pipeline' requires 'viewOn' to also be specified");
        }
        checkBounds(request);
        return CollectionOptions.validated(
                CollectionOptions.imaged(
                        CollectionTypeOptions.checked(
                                CappedBounds.whole(
                                        CollectionOptions.collated(
                                                request.options().toBson()),
                                        request.size(),
                                        request.max()),
                                request),
                        request.database(),
                        request.preImages()),
                request.database(),
                request.validator(),
                request.validationLevel(),
                request.validationAction());
    }

    private static BsonDocument view(CreateRequest request, String viewOn) {
        BsonDocument options = CollectionOptions.collated(request.options().toBson());
        for (String name : options.keySet()) {
            if (!OF_VIEWS.contains(name)) {
                throw INVALID_OPTIONS.because("option not supported on a view: '%s'", name);
            }
        }
        Namespace namespace = new Namespace(request.database(), request.collection());
        return CollectionOptions.view(options, namespace, viewOn, request.pipeline());
    }

    private static void checkBounds(CreateRequest request) {
        if (request.capped() && request.size().orElse(1) == 0) {
            throw ErrorCode.BAD_VALUE.because("BSON field 'size' value must be >= 1, actual value '0'");
        }
        if (request.capped() && request.size().isEmpty()) {
            throw INVALID_OPTIONS.because("the 'size' field is required when 'capped' is true");
        }
        if (!request.capped() && (request.size().isPresent() || request.max().isPresent())) {
            throw INVALID_OPTIONS.because("'size' and 'max' require capped: true");
        }
        CappedBounds.checkSize("size", request.size());
        CappedBounds.checkDocuments("max", request.max());
    }
}
