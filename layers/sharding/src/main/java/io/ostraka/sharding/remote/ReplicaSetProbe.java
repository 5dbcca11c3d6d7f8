package io.ostraka.sharding.remote;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Asks the members of a replica set about it, before a cluster follows it to new addresses. */
@NullMarked
public record ReplicaSetProbe(Hello hello) {
    private static final long TIMEOUT_MILLIS = 2_000;

    /** Sends {@code hello} to one host. */
    @FunctionalInterface
    public interface Hello {
        BsonDocument send(String host, Deadline deadline);
    }

    /** Returns the first reply from a member of the named replica set. */
    public Optional<BsonDocument> anyMember(String name, List<String> hosts, Operation operation) {
        return replies(name, hosts, operation).findFirst();
    }

    /** Throws IllegalOperation if the replica set has a primary at a current address that is not among the new ones. */
    public void checkAbandoned(String name, List<String> current, List<String> next, Operation operation) {
        replies(name, current.stream().filter(host -> !next.contains(host)).toList(), operation)
                .filter(reply -> BsonBoolean.TRUE.equals(reply.get("isWritablePrimary")))
                .map(reply -> reply.getString("me").getValue())
                .filter(primary -> !next.contains(primary))
                .findFirst()
                .ifPresent(primary -> {
                    throw ErrorCode.ILLEGAL_OPERATION.because(
                            "Cannot move replica set %s to %s: the original still has a primary, %s. Stop its members first.",
                            name, String.join(",", next), primary);
                });
    }

    /** Contacts the hosts in parallel, because the timeouts of several lost members would exceed the deadline of a report. */
    private Stream<BsonDocument> replies(String name, List<String> hosts, Operation operation) {
        Deadline deadline = operation.deadline().atMost(TIMEOUT_MILLIS);
        List<CompletableFuture<BsonDocument>> pending = hosts.stream()
                .map(host -> Async.supply("hello", () -> hello.send(host, deadline)))
                .toList();
        return pending.stream()
                .map(reply -> await(reply, operation))
                .filter(reply -> new BsonString(name).equals(reply.get("setName")));
    }

    private static BsonDocument await(CompletableFuture<BsonDocument> reply, Operation operation) {
        try {
            return operation.await(reply);
        } catch (CommandException unreachable) {
            operation.checkAlive();
            return new BsonDocument();
        }
    }
}
