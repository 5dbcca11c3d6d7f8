package io.ostraka.node.command.support;

import static io.ostraka.core.error.ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK;
import static io.ostraka.core.error.ErrorCode.NOT_PRIMARY_OR_SECONDARY;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import org.bson.BsonString;

/**
 * Runs writes only on the primary, and reads on a secondary only if the read preference allows it.
 */
public record StateGate<R>(Command<R> inner, ReplicaSet set) implements CommandDecorator<R> {
    public static Command<?> of(Command<?> command, ReplicaSet set) {
        return new StateGate<>(command, set);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        if (needs().kind() == CommandRequirements.Kind.WRITE && !isPrimary(set)) {
            throw set.notPrimary();
        }
        if (needs().kind() == CommandRequirements.Kind.READ) {
            checkRead(set, operation);
        }
        return inner.run(request, operation);
    }

    private static boolean isPrimary(ReplicaSet set) {
        return set.group().leadership().isPresent() && !set.standalone().awaitsInitiate();
    }

    /** Throws unless this member may serve a read with the operation's read preference. */
    public static void checkRead(ReplicaSet set, Operation operation) {
        if (isPrimary(set) || set.standalone().isMaintenance()) {
            return;
        }
        MemberState state = set.state(); // each time read from what is stored
        if (state == MemberState.STARTUP || set.standalone().awaitsInitiate()) {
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
