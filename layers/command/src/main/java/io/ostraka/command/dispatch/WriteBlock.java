package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Applies {@code setUserWriteBlockMode} to client requests. */
@NullMarked
public final class WriteBlock {
    /** The application name that requests a bypass. The privilege alone is not enough, because {@code root} has it. */
    public static final String BYPASSING_APPLICATION = "ostraka sync";

    /** The actions of commands that write only to {@code admin}, on whichever database they run. */
    private static final Set<String> USER_MANAGEMENT =
            Set.of("changePassword", "createRole", "createUser", "dropRole", "dropUser", "grantRole", "revokeRole");

    private static final String ANY_USER_DATABASE = "";

    private static final Set<String> SYSTEM_DATABASES = Set.of("admin", "config", "local");

    /** The {@code _id} of a shard's copy of the setting in {@code config.settings}. */
    public static final BsonString SHARD_COPY_ID = new BsonString("writeBlock");

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final int MAX_POLLS = 1_000;

    private WriteBlock() {}

    /** Throws UserWritesBlocked. The operation must be registered, so that a write is either rejected or listed. */
    static void check(QueryRules rules, Command<?> command, Operation operation) {
        if (operation.client().ofCluster()) {
            BsonTimestamp admitted = operation.client().header().admittedAt();
            if (admitted != null
                    && (command.needs().kind() == CommandRequirements.Kind.WRITE
                            || endsByWriting(operation.request()))) {
                rules.checkAdmitted(admitted);
            }
            return;
        }
        if (command.is(CommandTrait.CROSS_DATABASE_WRITE)) {
            rules.awaitWriteBlockState(operation);
            check(rules, ANY_USER_DATABASE, operation.client());
        } else if (command.needs().kind() == CommandRequirements.Kind.WRITE
                && !command.needs().isClusterWide()
                && !USER_MANAGEMENT.contains(command.needs().action())) {
            if (!SYSTEM_DATABASES.contains(operation.database())) {
                rules.awaitWriteBlockState(operation);
            }
            check(rules, operation.database(), operation.client());
        } else if (endsByWriting(operation.request())) {
            rules.awaitWriteBlockState(operation);
            // A pipeline on a system database can write to a user database.
            rules.checkWrite(ANY_USER_DATABASE);
        }
    }

    private static void check(QueryRules rules, String database, Client client) {
        try {
            rules.checkWrite(database);
        } catch (CommandException e) {
            if (e.code() != ErrorCode.USER_WRITES_BLOCKED || !bypasses(client)) {
                throw e;
            }
            return;
        }
        // A delayed request of a sync must not change what the application wrote after the cutover.
        if (bypasses(client) && !SYSTEM_DATABASES.contains(database)) {
            throw ErrorCode.UNAUTHORIZED.because(
                    "A sync can write only while setUserWriteBlockMode blocks other clients. This deployment has been cut over or unblocked.");
        }
    }

    /** Waits up to ten seconds for the writes that this process has already admitted. */
    public static void awaitAdmitted(Operations operations, Predicate<String> isDocumentWrite, Operation waiting) {
        Set<Operation> admitted = operations.all().stream()
                .filter(each -> isDocumentWrite.test(each.command()) && !bypasses(each.client()))
                .collect(Collectors.toSet());
        for (int i = 0; i < MAX_POLLS && operations.all().stream().anyMatch(admitted::contains); i++) {
            waiting.sleep(POLL_INTERVAL);
        }
    }

    private static boolean bypasses(Client client) {
        return !client.ofCluster()
                && client.appName().equals(Optional.of(BYPASSING_APPLICATION))
                && client.permit().mayBypassWriteBlock();
    }

    /** Whether the request is an aggregate that ends in {@code $out} or {@code $merge}, or a mapReduce into a collection. */
    private static boolean endsByWriting(RawDocument request) {
        if ("mapReduce".equalsIgnoreCase(request.firstName())) {
            return WriteConcernGate.outputStage(request).isPresent();
        }
        return WriteConcernGate.lastOutputStage(request).isPresent();
    }
}
