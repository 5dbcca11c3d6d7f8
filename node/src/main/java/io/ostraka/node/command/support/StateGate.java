package io.ostraka.node.command.support;

import static io.ostraka.core.error.ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK;
import static io.ostraka.core.error.ErrorCode.NOT_PRIMARY_OR_SECONDARY;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.set.MemberState;
import io.ostraka.node.set.ReplicaSet;
import io.ostraka.node.view.Views;
import org.bson.BsonString;

/**
 * Runs writes only on the primary, and reads on a secondary only if the read preference allows it. Waits for the write
 * concern.
 */
public record StateGate<R>(Command<R> inner, ReplicaSet set, Views views) implements CommandDecorator<R> {
    public static Command<?> of(Command<?> command, ReplicaSet set, Views views) {
        return new StateGate<>(command, set, views);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        if (set().group().leadership().isEmpty()) {
            checkSecondary(operation);
        }
        RawDocument reply = inner.run(request, operation);
        if (!writes() || operation.options().writeConcern().isEmpty() || reply.find("writeConcernError") != null) {
            return reply;
        }
        return new WriteConcern(set())
                .await(views.time(), operation)
                .map(error -> new RawBuilder()
                        .elements(reply)
                        .put("writeConcernError", RawDocument.of(error))
                        .build())
                .orElse(reply);
    }

    /** Commit and abort are writes, although they are exempt from admission control. */
    private boolean writes() {
        return needs().kind() == CommandRequirements.Kind.WRITE
                || needs().kind() == CommandRequirements.Kind.CONTROL && inTransactions();
    }

    private void checkSecondary(Operation operation) {
        if (needs().kind() == CommandRequirements.Kind.WRITE) {
            throw set().notPrimary();
        }
        if (needs().kind() != CommandRequirements.Kind.READ) {
            return;
        }
        MemberState state = set().state(); // each time read from what is stored
        if (state == MemberState.STARTUP) {
            throw NOT_PRIMARY_OR_SECONDARY.because("not primary or secondary: %s", ReplicaSet.HOW_TO_BEGIN);
        }
        if (state != MemberState.SECONDARY) {
            throw NOT_PRIMARY_OR_SECONDARY.because("node is not in primary or recovering state");
        }
        if (!allowsSecondary(operation)) {
            throw NOT_PRIMARY_NO_SECONDARY_OK.because("not primary and secondaryOk=false");
        }
    }

    private static boolean allowsSecondary(Operation operation) {
        return operation
                .options()
                .readPreference()
                .map(preference -> preference.get("mode"))
                .map(mode ->
                        !(mode instanceof BsonString text && text.getValue().equals("primary")))
                .orElse(false);
    }
}
