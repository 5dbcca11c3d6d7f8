package io.ostraka.server.host;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates a cluster on this host, for {@code ostraka init}. A repeated command finishes an interrupted one. Thread-safe. */
@NullMarked
final class ClusterInit {
    /** The internal command. Its reply has, in {@link #JOINING}, the number of hosts that are expected in the cluster. */
    static final String COMMAND = "_ostrakaInit";

    /**
     * The root user's SCRAM credentials, by mechanism; the password itself never leaves {@code init}. If they are empty, the reply has
     * the iteration count for each mechanism in {@link #ITERATIONS}, and the command must be repeated.
     */
    static final String CREDENTIALS = "credentials";

    static final String ITERATIONS = "iterations";
    static final String ROOT = "root";
    static final String ABSENT_HOSTS = "absentHosts";
    static final String JOINING = "joining";
    static final String CONFIG_SET = "config";

    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private record Request(Optional<RawDocument> credentials, List<String> absentHosts) {
        static Request parse(Fields fields) {
            List<String> absent = fields.array(ABSENT_HOSTS).stream()
                    .map(address -> address.asString().getValue())
                    .toList();
            return new Request(fields.document(CREDENTIALS), absent);
        }
    }

    private final Host host;
    private final AtomicBoolean running = new AtomicBoolean();

    ClusterInit(Host host) {
        this.host = host;
    }

    boolean isRunning() {
        return running.get();
    }

    /**
     * Whether an init has begun a cluster that has never been usable. Such a host neither serves clients nor reports, so its
     * cluster gets no shard. A host of 0.8.0 did report, and then has a catalog ID.
     */
    boolean isUnfinished() {
        HostFile file = host.directory().file();
        return file.initializing() && file.catalogId() == null;
    }

    /** Gives up an unfinished cluster if a host of {@code --join} has a finished one. Returns whether it did. */
    boolean abandonForOtherCluster(Operation operation) {
        if (running.get() || !hasOtherCluster(operation) || !running.compareAndSet(false, true)) {
            return false;
        }
        try {
            if (!isUnfinished()) {
                return false;
            }
            host.member(CONFIG_SET).ifPresent(HostedMember::stop);
            // The files move first, so that they never open as a member of the other cluster.
            Path folder = HostDirectory.member(host.directory().root(), CONFIG_SET);
            if (Files.exists(folder)) {
                String name = host.settings().process().ids().objectId().toHexString();
                host.kept().take(CONFIG_SET, folder, name, Optional.empty());
            }
            host.directory()
                    .update(file -> HostFile.empty(file.address()).given(HostProfile.OMITTED.over(file.profile())));
            host.forget(CONFIG_SET);
            LogEvent.log(
                    LOG.atWarn(),
                    20_012_540,
                    "An 'ostraka init' on this host was interrupted. The host now joins the cluster that --join names.");
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            running.set(false);
        }
    }

    private boolean hasOtherCluster(Operation operation) {
        for (Peers.Answer answer : host.peers().identify(host.hints(), operation)) {
            HostReport.Identity identity = answer.identity();
            if (identity != null && identity.configServers() != null) {
                return true;
            }
        }
        return false;
    }

    Command<?> command() {
        return CommandSpec.internal(COMMAND, CommandRequirements.Kind.CONTROL, Request::parse)
                .handle((request, operation) -> {
                    // The flag is set before the other hosts are asked, so that two inits cannot both miss each other.
                    if (!running.compareAndSet(false, true)) {
                        throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "Another 'ostraka init' is running on this host.");
                    }
                    try {
                        return run(request, operation);
                    } finally {
                        running.set(false);
                    }
                });
    }

    private BsonDocument run(Request request, Operation operation) {
        Optional<BsonDocument> credentials = request.credentials().map(RawDocument::toBson);
        HostFile file = host.directory().file();
        if (file.cluster() != null && !file.initializing()) {
            throw ErrorCode.ALREADY_INITIALIZED.because("Host %s already belongs to a cluster.", file.address());
        }
        Optional<String> option = HostProfile.OMITTED.over(file.profile()).joinOption();
        if (option.isPresent()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Host %s has %s, so it can only join a cluster. Run init on another host.",
                    file.address(), option.get());
        }
        if (host.settings().process().security().authorization() && credentials.isEmpty()) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Host %s has access control, so init needs --rootPasswordFile.", file.address());
        }
        Set<String> joining = checkOthersAreEmpty(request.absentHosts(), operation);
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
        if (credentials.isPresent()) {
            LocalConnection local = new LocalConnection(config.monitored().dispatcher(), Client.INTERNAL);
            BsonDocument iterations = createRoot(local);
            if (!credentials.get().keySet().equals(iterations.keySet())) {
                return new BsonDocument(ITERATIONS, iterations);
            }
            setRootCredentials(local, credentials.get());
        }
        host.directory()
                .update(current -> current.inCluster(
                        Objects.requireNonNull(current.cluster()),
                        false,
                        Objects.requireNonNull(current.configServers()),
                        current.hosts()));
        host.reportSoon();
        return new BsonDocument(JOINING, new BsonInt32(joining.size()));
    }

    /** Returns the IDs of the hosts that reply, with this one. Throws {@code NodeNotFound} if a repeated request may succeed. */
    private Set<String> checkOthersAreEmpty(List<String> absentHosts, Operation operation) {
        List<Peers.Answer> silent = new ArrayList<>();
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
                                : "already belongs to one" + howToJoin());
            }
            if (error != null
                    && !absentHosts.contains(HostAddresses.origin(answer.address()))
                    && !absentHosts.contains(HostAddresses.target(answer.address()))) {
                silent.add(answer);
            }
        }
        if (!silent.isEmpty()) {
            throw silence(silent, absentHosts);
        }
        return ids;
    }

    private String howToJoin() {
        return host.directory().file().initializing() && !isUnfinished()
                ? ". An earlier init has left a cluster on this host that may hold data. To join the other one, keep this"
                        + " host's directory, and start it with a new one"
                : ". This host joins it without init";
    }

    private static CommandException silence(List<Peers.Answer> silent, List<String> absentHosts) {
        Set<String> option = new LinkedHashSet<>(absentHosts);
        StringJoiner reasons = new StringJoiner(", ");
        for (Peers.Answer answer : silent) {
            option.add(HostAddresses.target(answer.address()));
            reasons.add(answer.address() + " ("
                    + Objects.requireNonNull(answer.error()).getMessage() + ")");
        }
        return ErrorCode.NODE_NOT_FOUND.because(
                "Cannot create a cluster, because hosts of --join do not reply and may belong to one: %s. Start them, and"
                        + " repeat init. Only if they hold no data, add --absentHosts %s.",
                reasons, String.join(",", option));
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

    /** Creates the user with a password that nobody knows, and returns the iteration counts that the server has chosen. */
    private static BsonDocument createRoot(LocalConnection local) {
        Document describe = new Document("usersInfo", ROOT).append("showCredentials", true);
        boolean exists = !local.run("admin", describe).getArray("users").isEmpty();
        var _ = local.run(
                "admin",
                new Document(exists ? "updateUser" : "createUser", ROOT)
                        .append("pwd", SecuritySettings.randomSecret())
                        .append("roles", List.of("root")));
        BsonDocument iterations = new BsonDocument();
        local.run("admin", describe)
                .getArray("users")
                .getFirst()
                .asDocument()
                .getDocument(CREDENTIALS)
                .forEach((mechanism, stored) ->
                        iterations.put(mechanism, stored.asDocument().get("iterationCount")));
        return iterations;
    }

    private static void setRootCredentials(LocalConnection local, BsonDocument credentials) {
        Document update = new Document("q", new Document("_id", "admin." + ROOT))
                .append("u", new Document("$set", new Document(CREDENTIALS, credentials)));
        BsonDocument reply =
                local.run("admin", new Document("update", "system.users").append("updates", List.of(update)));
        if (reply.containsKey("writeErrors") || reply.getNumber("n").intValue() != 1) {
            throw ErrorCode.OPERATION_FAILED.because("Cannot store the password of the user root. Repeat init.");
        }
    }
}
