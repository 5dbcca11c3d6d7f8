package io.ostraka.router.cluster;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.gather.BucketNamespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A command of the cluster that the config servers carry out. Its fields are theirs to check.
 *
 * @param about what its own field names
 * @param repeatable whether asking twice is the same as asking once
 */
record Passed(ClusterServices services, String name, About about, CommandRequirements.Kind kind, boolean repeatable)
        implements Command<Optional<Namespace>> {
    enum About {
        COLLECTION,
        /**
         * A collection, whose documents stay where they are: what this router knows still leads to them. To ask anew would have
         * every read after a split wait for the config servers.
         */
        ITS_CHUNKS,
        SOMETHING_ELSE
    }

    @Override
    public List<String> aliases() {
        String lower = name.toLowerCase(Locale.ROOT);
        return lower.equals(name) ? List.of() : List.of(lower);
    }

    @Override
    public CommandRequirements needs() {
        return CommandRequirements.admin(name, kind);
    }

    @Override
    public Optional<Namespace> parse(Fields fields) {
        fields.ignoreUnknown();
        if (about == About.SOMETHING_ELSE) {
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
                .run("admin", buckets.map(found -> found.translate(command)).orElse(command), repeatable, operation);
        // What has changed is asked for anew; a shard would say so anyway, one round trip later.
        buckets.map(BucketNamespace::series)
                .or(() -> namespace)
                .filter(_ -> kind == CommandRequirements.Kind.WRITE && about == About.COLLECTION)
                .ifPresent(services.cache()::forget);
        return Forward.reply(reply);
    }
}
