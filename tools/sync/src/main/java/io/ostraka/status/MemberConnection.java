package io.ostraka.status;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.options.MemberLogin;
import io.ostraka.sync.client.Bsons;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs commands with a member's credentials, which a router verifies without the config servers. */
@NullMarked
final class MemberConnection implements RouterConnection {
    private final Tool tool;
    private final List<String> addresses;
    private final ClusterClient client;

    MemberConnection(Tool tool, MemberLogin login) {
        this.tool = tool;
        addresses = login.addresses();
        client = login.security().newClient(ClientLimits.DEFAULT.withTimeouts(Duration.ofMillis(CONNECT_MILLIS)));
    }

    @Override
    public BsonDocument run(BsonDocument command) throws Unavailable {
        String address = firstToReply();
        try {
            return call(address, command, tool.replyMillis());
        } catch (CommandException e) {
            if (e.code() == ErrorCode.COMMAND_NOT_FOUND) {
                throw Unavailable.notARouter(e);
            }
            throw new Unavailable(address + ": " + e.getMessage(), true, e);
        }
    }

    /** Contacts all addresses at once, so that a frozen host costs no time. */
    private String firstToReply() throws Unavailable {
        CompletableFuture<String> first = new CompletableFuture<>();
        Map<String, CommandException> failures = new ConcurrentSkipListMap<>();
        List<CompletableFuture<Void>> probes = new ArrayList<>();
        for (String address : addresses) {
            probes.add(Async.run("status-probe", () -> {
                try {
                    var _ = call(address, Bsons.doc("hello", 1), CONNECT_MILLIS);
                    first.complete(address);
                } catch (CommandException e) {
                    failures.put(address, e);
                }
            }));
        }
        CompletableFuture.anyOf(first, CompletableFuture.allOf(probes.toArray(CompletableFuture<?>[]::new)))
                .join();
        if (first.isDone()) {
            return first.join();
        }
        StringJoiner reasons = new StringJoiner(
                "; ", "", ". A host must run, with the same key and TLS settings. Without its key, use a URI.");
        boolean retryable = true;
        for (Map.Entry<String, CommandException> failure : failures.entrySet()) {
            reasons.add(failure.getKey() + ": " + failure.getValue().getMessage());
            retryable &= failure.getValue().code() != ErrorCode.AUTHENTICATION_FAILED;
        }
        throw new Unavailable(
                reasons.toString(), retryable, failures.values().iterator().next());
    }

    private BsonDocument call(String address, BsonDocument command, long millis) {
        Operation operation = Operation.ofProcess(command.getFirstKey(), "admin", Deadline.in(Clock.SYSTEM, millis));
        return client.run(address, "admin", RawDocument.of(command), operation).toBson();
    }

    @Override
    public void close() {
        client.close();
    }
}
