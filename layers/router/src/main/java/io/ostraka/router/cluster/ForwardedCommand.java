package io.ostraka.router.cluster;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.gather.BucketNamespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A sharding command that the router forwards to the config server primary, which validates its fields. */
@NullMarked
final class ForwardedCommand extends DeclaredCommand<Optional<Namespace>> {
    /** The object that the command's first field names. */
    enum Target {
        COLLECTION,
        /** The chunks of a collection. No documents move, so the cached routing table remains usable. */
        CHUNKS,
        /** A collection of which one range moves, so the cached routing table needs only the changed chunks. */
        MIGRATION,
        OTHER
    }

    private static final long REFRESH_TIMEOUT_MILLIS = 1_000;

    private final ClusterServices services;
    private final Target target;
    private final boolean idempotent;

    ForwardedCommand(ClusterServices services, CommandSpec<Fields> spec, Target target, boolean idempotent) {
        super(spec.withParser(fields -> namespace(fields, target)));
        this.services = services;
        this.target = target;
        this.idempotent = idempotent;
    }

    private static Optional<Namespace> namespace(Fields fields, Target target) {
        fields.ignoreUnknown();
        if (target == Target.OTHER) {
            return Optional.empty();
        }
        if (fields.ownString().indexOf('.') < 0) {
            throw INVALID_NAMESPACE.because(
                    "Invalid namespace specified '%s': write it as database.collection", fields.ownString());
        }
        return Optional.of(Namespace.parse(fields.ownString()));
    }

    @Override
    public RawDocument run(Optional<Namespace> namespace, Operation operation) {
        Optional<BucketNamespace> buckets =
                namespace.flatMap(named -> BucketNamespace.resolve(services, named, operation));
        RawDocument command = Forward.of(operation).build();
        RawDocument reply = services.config()
                .run("admin", buckets.map(found -> found.translate(command)).orElse(command), idempotent, operation);
        // Updating the cache now saves the next request a StaleConfig round trip.
        Optional<Namespace> collection = buckets.map(BucketNamespace::series).or(() -> namespace);
        if (target == Target.COLLECTION && needs().kind() == CommandRequirements.Kind.WRITE) {
            collection.ifPresent(services.cache()::forget);
        } else if (target == Target.MIGRATION) {
            collection.filter(services.cache()::contains).ifPresent(migrated -> refresh(migrated, operation));
        }
        return Forward.reply(reply);
    }

    /** The migration has committed, so a failed refresh must not fail the command. */
    private void refresh(Namespace namespace, Operation operation) {
        Operation refresh = Operation.ofProcess(
                operation.command(), "admin", operation.deadline().atMost(REFRESH_TIMEOUT_MILLIS));
        try {
            var _ = services.cache().latest(namespace, refresh);
        } catch (CommandException unreachable) {
            services.cache().forget(namespace);
        }
    }
}
