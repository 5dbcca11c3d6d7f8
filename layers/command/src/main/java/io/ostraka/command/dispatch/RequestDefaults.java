package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Adds the default read and write concerns to the requests of clients. */
@NullMarked
final class RequestDefaults {
    /** This command ignores the current defaults, so that an unsatisfiable default write concern can be corrected. */
    private static final String SETS_DEFAULTS = "setDefaultRWConcern";

    private RequestDefaults() {}

    /**
     * Returns the request with its defaults, or empty if it lacks none.
     *
     * @param waiter creates the operation that waits for the defaults to be loaded
     */
    static Optional<RawDocument> add(
            DefaultConcerns defaults,
            Command<?> command,
            RawDocument body,
            Operation.Options options,
            Supplier<Operation> waiter) {
        boolean inTransaction = options.transaction() != Operation.InTransaction.NO;
        RawDocument write = null;
        if (command.is(CommandTrait.ENDS_TRANSACTION) || (!inTransaction && takesWriteConcern(command, body))) {
            write = completeWriteConcern(defaults, options.writeConcern().orElse(RawDocument.EMPTY), waiter);
        }
        RawDocument read = null;
        if (command.is(CommandTrait.QUERY)
                && !inTransaction
                && options.readConcern().isEmpty()) {
            read = defaults.read().orElse(null);
        }
        if ((write == null && read == null) || options.database().equals("local")) {
            return Optional.empty();
        }
        RawBuilder whole = new RawBuilder(body.size() + 128);
        for (RawCursor field = body.cursor(); field.next(); ) {
            if (write == null || !field.nameEquals("writeConcern")) {
                whole.element(field);
            }
        }
        if (write != null) {
            whole.put("writeConcern", write);
        }
        if (read != null) {
            whole.put("readConcern", read);
        }
        return Optional.of(whole.build());
    }

    private static boolean takesWriteConcern(Command<?> command, RawDocument body) {
        return command.needs().kind() != CommandRequirements.Kind.CONTROL
                && WriteConcernGate.writes(command, body)
                && !command.needs().internal()
                && !command.name().equals(SETS_DEFAULTS);
    }

    /** As in MongoDB, an empty concern takes the whole default, and one such as {@code {j: true}} takes its {@code w}. */
    private static @Nullable RawDocument completeWriteConcern(
            DefaultConcerns defaults, RawDocument given, Supplier<Operation> waiter) {
        if (given.find("w") != null) {
            return null;
        }
        defaults.awaitLoaded(waiter);
        RawDocument standard = defaults.write().orElse(null);
        if (standard == null || given.isEmpty()) {
            return standard;
        }
        return new RawBuilder().element(standard.find("w")).elements(given).build();
    }
}
