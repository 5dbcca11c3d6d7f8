package io.ostraka.server.host;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Creates a cluster on this host, for {@code ostraka init}. A repeated command finishes an interrupted one. Thread-safe. */
@NullMarked
final class ClusterInit {
    /** The internal command. Its reply has, in {@link #JOINING}, the number of hosts that are expected in the cluster. */
    static final String COMMAND = "_ostrakaInit";

    static final String PASSWORD = "pwd";
    static final String JOINING = "joining";
    static final String CONFIG_SET = "config";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final Host host;
    private final AtomicBoolean running = new AtomicBoolean();

    ClusterInit(Host host) {
        this.host = host;
    }

    boolean isRunning() {
        return running.get();
    }

    Command<?> command() {
        return CommandSpec.internal(COMMAND, CommandRequirements.Kind.CONTROL, fields -> fields.string(PASSWORD))
                .handle((password, operation) -> {
                    // The flag is set before the other hosts are asked, so that two inits cannot both miss each other.
                    if (!running.compareAndSet(false, true)) {
                        throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "Another 'ostraka init' is running on this host.");
                    }
                    try {
                        return run(password, operation);
                    } finally {
                        running.set(false);
                    }
                });
    }

    private BsonDocument run(Optional<String> password, Operation operation) {
        HostFile file = host.directory().file();
        if (file.cluster() != null && !file.initializing()) {
            throw ErrorCode.ALREADY_INITIALIZED.because("Host %s already belongs to a cluster.", file.address());
        }
        if (host.settings().process().security().authorization() && password.isEmpty()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Host %s has access control, so init needs --rootPasswordFile.", file.address());
        }
        Set<String> joining = checkOthersAreEmpty(operation);
        String address = HostRow.memberAddresses(file.address()).getFirst();
        host.directory()
                .update(current -> current.cluster() != null
                        ? current
                        : current.inCluster(
                                        host.settings().process().ids().uuid().toString(),
                                        true,
                                        CONFIG_SET + "/" + address,
                                        List.of())
                                .with(new HostFile.Member(CONFIG_SET, true, address, true)));
        if (!host.directory().file().initializing()) {
            throw ErrorCode.ALREADY_INITIALIZED.because("Host %s has just joined a cluster.", file.address());
        }
        host.startStoredMembers();
        MemberProcess config = awaitConfigServer(operation);
        password.ifPresent(text -> createRoot(config, text));
        host.directory()
                .update(current -> current.inCluster(
                        Objects.requireNonNull(current.cluster()),
                        false,
                        Objects.requireNonNull(current.configServers()),
                        current.hosts()));
        host.reportSoon();
        return new BsonDocument(JOINING, new BsonInt32(joining.size()));
    }

    /** Returns the IDs of the hosts that reply, with this one. */
    private Set<String> checkOthersAreEmpty(Operation operation) {
        Set<String> ids = new HashSet<>(Set.of(host.directory().hostId()));
        for (Peers.Answer answer : host.peers().identify(host.hints(), operation)) {
            HostReport.Identity identity = answer.identity();
            CommandException error = answer.error();
            if (error != null
                    && (error.code() == ErrorCode.AUTHENTICATION_FAILED
                            || error.code() == ErrorCode.COMMAND_NOT_FOUND)) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot create a cluster: %s, which --join names, has another key or is not a host, and may belong to one: %s",
                        answer.address(), error.getMessage());
            }
            if (identity != null
                    && ids.add(identity.hostId())
                    && (identity.cluster() != null || identity.initializing())) {
                throw ErrorCode.ALREADY_INITIALIZED.because(
                        "Cannot create a cluster: %s, which --join names, %s.",
                        answer.address(),
                        identity.initializing()
                                ? "is creating one. If that was interrupted, run init on that host"
                                : "already belongs to one");
            }
        }
        return ids;
    }

    private MemberProcess awaitConfigServer(Operation operation) {
        HostedMember member = host.member(CONFIG_SET).orElseThrow();
        while (member.led().isEmpty()) {
            String error = member.report().error();
            if (error != null) {
                throw ErrorCode.OPERATION_FAILED.because(
                        "The config server cannot start: %s. Correct that, and repeat init.", error);
            }
            operation.sleep(POLL_INTERVAL);
        }
        return member.running().orElseThrow();
    }

    private static void createRoot(MemberProcess config, String password) {
        LocalConnection local = new LocalConnection(config.monitored().dispatcher(), Client.INTERNAL);
        boolean exists = !local.run("admin", new Document("usersInfo", "root"))
                .getArray("users")
                .isEmpty();
        var _ = local.run(
                "admin",
                new Document(exists ? "updateUser" : "createUser", "root")
                        .append("pwd", password)
                        .append("roles", List.of("root")));
    }
}
