package io.ostraka.wire.replicaset;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_SATISFY_READ_PREFERENCE;
import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.client.StartedCommand;
import io.ostraka.wire.replicaset.ReplicaSetTopology.MemberState;
import io.ostraka.wire.transport.HostAddresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs commands on one replica set, following elections and membership changes. Thread-safe. */
@NullMarked
public final class ReplicaSetClient {
    private static final long DISCOVERY_TIMEOUT_MILLIS = 2_000;
    private static final Duration SLOW_CONNECTION = Duration.ofSeconds(1);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

    /** Limits how often interruptions restart the wait for a primary, because a command itself can cause them. */
    private static final int MAX_INTERRUPTIONS = 5;

    private final ClusterClient client;
    private volatile String connectionString;
    private final AtomicInteger rotation = new AtomicInteger();
    private final AtomicBoolean discovering = new AtomicBoolean();
    private @Nullable TopologyProbe probe;
    private volatile List<String> hosts;
    private volatile String primary;
    private volatile String name;

    /** The address that reported {@link #hosts}. It can be the only reachable one until an operator corrects them. */
    private volatile String discoveredThrough;

    private volatile ReplicaSetTopology topology = ReplicaSetTopology.UNKNOWN;

    /** Whether {@link #tryAnyMember} last found only secondaries. A silent primary would otherwise delay each call. */
    private volatile boolean withoutPrimary;

    /** Creates a client for {@code name/host:port,host:port}. Without a name, the first member that replies supplies it. */
    public ReplicaSetClient(ClusterClient client, String connectionString) {

        this.connectionString = connectionString;
        hosts = hostsOf(connectionString);
        primary = hosts.getFirst();
        discoveredThrough = primary;
        name = connectionString.substring(0, Math.max(0, connectionString.indexOf('/')));
        this.client = name.isEmpty() ? client : client.restrictedTo(name);
    }

    /** Follows the replica set to the addresses that another process has found, which may all be new. */
    public void moveTo(String current) {
        if (!current.equals(connectionString)) {
            name = current.substring(0, current.indexOf('/'));
            hosts = hostsOf(current);
            connectionString = current;
        }
    }

    public static List<String> hostsOf(String connectionString) {
        return Stream.of(connectionString
                        .substring(connectionString.indexOf('/') + 1)
                        .split(","))
                .map(HostAddresses::withDefaultPort)
                .toList();
    }

    /** Returns the members in a {@code hello} reply. Those with priority 0 serve reads, and can be the only survivors. */
    public static List<String> membersIn(BsonDocument hello) {
        return Stream.of("hosts", "passives")
                .flatMap(field -> hello.getArray(field, new BsonArray()).stream())
                .map(host -> host.asString().getValue())
                .toList();
    }

    public String connectionString() {
        return connectionString;
    }

    public Optional<BsonValue> replicaSetId() {
        return client.replicaSetId();
    }

    public String name() {
        return name;
    }

    public List<String> hosts() {
        return hosts;
    }

    /** The last known primary. */
    public String primary() {
        return primary;
    }

    /** Probes the members and describes them for {@code connPoolStats}. */
    public BsonArray describeMembers(Operation operation) {
        return new TopologyProbe(client, hosts, Set.of(), operation.deadline().clock())
                .await(operation)
                .describe(hosts);
    }

    /** Runs a client's command on the primary. */
    public RawDocument run(
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            boolean idempotent,
            Operation operation) {
        return runOnPrimary(database, command, sequences, idempotent, operation).reply();
    }

    /** Runs a command on the primary and returns its reply. An error reply is thrown as a {@link CommandException}. */
    public RawDocument run(
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            RetryPolicy policy,
            Operation operation) {
        return run(database, command, sequences, policy, null, operation).reply();
    }

    /** Runs a client's command on the primary, and also returns which member that was. */
    public MemberReply runOnPrimary(
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            boolean idempotent,
            Operation operation) {
        RetryPolicy policy = idempotent ? RetryPolicy.IDEMPOTENT : RetryPolicy.AT_MOST_ONCE;
        return run(database, command, sequences, policy, null, operation);
    }

    /**
     * Sends a command to the primary without waiting, if that is possible and the read preference selects the primary.
     * The caller passes the result to {@link #finish} and closes it.
     */
    public Optional<StartedCommand> start(String database, RawDocument command, Operation operation) {
        return ReadPreference.of(operation).isPresent()
                ? Optional.empty()
                : client.start(primaryFirst().getFirst(), database, command, operation);
    }

    /** Waits for a started command, and retries it on other members as {@link #run} would. */
    public MemberReply finish(
            StartedCommand started, String database, RawDocument command, boolean idempotent, Operation operation) {
        RetryPolicy policy = idempotent ? RetryPolicy.IDEMPOTENT : RetryPolicy.AT_MOST_ONCE;
        return run(database, command, Map.of(), policy, started, operation);
    }

    private MemberReply run(
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            RetryPolicy policy,
            @Nullable StartedCommand firstAttempt,
            Operation operation) {
        Clock clock = operation.deadline().clock();
        long searchStart = clock.nanos();
        int interruptions = 0;
        boolean inDoubt = false;
        for (StartedCommand started = firstAttempt; ; started = null) {
            List<CommandException> errors = new ArrayList<>();
            CommandException foreign = null;
            for (String candidate : started == null ? primaryFirst() : startingWith(started.address())) {
                long sent = clock.nanos();
                String member = candidate;
                try {
                    member = started != null && errors.isEmpty() ? candidate : avoidSilent(candidate, operation);
                    RawDocument reply = started != null && errors.isEmpty()
                            ? started.finish()
                            : client.run(member, database, command, sequences, operation);
                    primary = member;
                    return new MemberReply(member, true, reply);
                } catch (CommandException failed) {
                    // A member knows only about its own attempt.
                    CommandException error = inDoubt ? failed.allowingEffect() : failed;
                    inDoubt |= policy != RetryPolicy.AT_MOST_ONCE
                            && !failed.hadNoEffect()
                            && !ClusterClient.wasNotSent(failed);
                    if (isFromForeignServer(member, error, operation)) {
                        foreign = error;
                        errors.addFirst(error);
                        continue;
                    }
                    boolean ranLong = clock.nanos() - sent > Timeouts.PRIMARY.nanos();
                    // Resending after the primary's own timeout would make that wait endless.
                    if (!policy.allowsRetry(error) || (ranLong && error.code() == ErrorCode.EXCEEDED_TIME_LIMIT)) {
                        if (RetryPolicy.mayHideFailover(error)) {
                            discoverInBackground(clock);
                        }
                        throw policy.report(error, name);
                    }
                    errors.add(error);
                    if (ranLong || (RetryPolicy.wasInterrupted(error) && interruptions++ < MAX_INTERRUPTIONS)) {
                        // The member ran the command as primary, so the election starts only now.
                        searchStart = clock.nanos();
                    }
                }
            }
            if (foreign != null && errors.stream().noneMatch(RetryPolicy::isNotPrimary)) {
                throw foreign;
            }
            if (clock.nanos() - searchStart >= policy.timeout(errors).toNanos()) {
                throw timeoutError(policy, errors);
            }
            operation.checkAlive();
            discover(operation);
            operation.sleep(RETRY_INTERVAL);
        }
    }

    /**
     * Returns a member, or the primary if that replies while the member accepts no connection. Otherwise each member of a lost data
     * centre would cost a connection timeout.
     */
    private String avoidSilent(String member, Operation operation) {
        CompletableFuture<?> attempt = hosts.size() == 1 ? null : client.connectIfNeeded(member);
        if (attempt == null) {
            return member;
        }
        CompletableFuture<Boolean> ended = attempt.handle((_, _) -> true);
        if (!operation.waitFor(
                ended, Math.min(SLOW_CONNECTION.toNanos(), operation.deadline().nanosLeft()))) {
            Optional<String> found = startProbe(operation.deadline().clock()).awaitPrimary(ended, operation);
            if (found.isPresent()) {
                return found.get();
            }
        }
        operation.checkAlive();
        if (attempt.isCompletedExceptionally() && attempt.exceptionNow() instanceof CommandException failure) {
            throw failure;
        }
        return member;
    }

    /** Whether a server with another key or role has taken a member's address. It has not run the command. */
    private boolean isFromForeignServer(String member, CommandException error, Operation operation) {
        if (hosts.size() == 1
                || (error.code() != ErrorCode.AUTHENTICATION_FAILED && error.code() != ErrorCode.COMMAND_NOT_FOUND)) {
            return false;
        }
        BsonDocument hello = ReplicaSetTopology.hello(client, member, DISCOVERY_TIMEOUT_MILLIS, operation);
        // A connection string can lack the name, and --configdb can have any name.
        return !new BsonString(name).equals(hello.get("setName"))
                && !hello.containsKey("configsvr")
                && membersIn(hello).stream().noneMatch(host -> !host.equals(member) && hosts.contains(host));
    }

    /** A probe waits for the slowest member, so it starts before the topology is stale. A hedged read accepts an older one. */
    private ReplicaSetTopology topology(
            boolean hedge, Function<TopologyProbe, ReplicaSetTopology> await, Operation operation) {
        ReplicaSetTopology known = topology;
        Clock clock = operation.deadline().clock();
        if (!known.isDueForRefresh(clock)) {
            return known;
        }
        TopologyProbe running = startProbe(clock);
        return (hedge ? known.isExpired(clock) : known.isStale(clock)) ? await.apply(running) : known;
    }

    private synchronized TopologyProbe startProbe(Clock clock) {
        if (probe == null || probe.result().isDone()) {
            probe = new TopologyProbe(client, hosts, probe == null ? Set.of() : probe.silent(), clock);
            var _ = probe.result().thenAccept(found -> topology = found);
        }
        return probe;
    }

    /** Operations with short deadlines end before they can detect a silent primary, and would all be sent to it. */
    private void discoverInBackground(Clock clock) {
        if (hosts.size() > 1 && discovering.compareAndSet(false, true)) {
            Thread.ofVirtual().name("discover-" + name).start(() -> {
                try {
                    discover(Operation.ofProcess("hello", "admin", Deadline.never(clock)));
                } finally {
                    discovering.set(false);
                }
            });
        }
    }

    private CommandException timeoutError(RetryPolicy policy, List<CommandException> errors) {
        CommandException last = errors.getLast();
        if (policy == RetryPolicy.INTERNAL) {
            return last;
        }
        return errors.stream()
                .filter(RetryPolicy::isDetached)
                .findFirst()
                .map(error -> HOST_UNREACHABLE
                        .because("%s", String.valueOf(error.getMessage()))
                        .with(error.extra()))
                .orElseGet(() -> RetryPolicy.isNotPrimary(last) ? noPrimary() : policy.report(last, name));
    }

    private CommandException noPrimary() {
        return HOST_UNREACHABLE.because(
                "Replica set %s has had no primary for %d seconds. Start a majority of its members, or run rs.initiate() if it is new.",
                connectionString, Timeouts.PRIMARY.seconds());
    }

    /** A reply and its sender, which holds any cursor in it. {@code needsPrimary} is false if a read preference chose the sender. */
    public record MemberReply(String host, boolean needsPrimary, RawDocument reply) {}

    /** Runs a read on a member that satisfies the operation's read preference. */
    public MemberReply read(
            String database,
            RawDocument command,
            Map<String, List<RawDocument>> sequences,
            ReadRouting routing,
            Operation operation) {
        HedgedReads hedging = routing.hedging();
        ReadPreference preference = ReadPreference.of(operation).orElse(null);
        boolean hedge = preference != null && hedging.select(preference, command);
        if (preference == null || hosts.size() == 1) {
            return runOnPrimary(database, command, sequences, true, operation);
        }
        RawDocument request = new RawBuilder(command.size() + 64)
                .elements(command)
                .put("$readPreference", preference.raw())
                .build();
        Deadline selection = Deadline.in(operation.deadline().clock(), Timeouts.PRIMARY.millis());
        // Hedged reads and retries also need the distant members.
        for (boolean nearOnly = !hedge; ; nearOnly = false) {
            ReplicaSetTopology known = topology(
                    hedge,
                    nearOnly
                            ? running -> running.awaitNear(preference, routing, operation)
                            : running -> running.await(operation),
                    operation);
            List<String> candidates = known.candidates(preference, routing, rotation.getAndIncrement());
            for (String member : candidates) {
                try {
                    if (hedge && member.equals(candidates.getFirst()) && known.canHedge(candidates, preference)) {
                        return hedging.run(client, member, candidates.get(1), database, request, operation);
                    }
                    return new MemberReply(member, false, client.run(member, database, request, sequences, operation));
                } catch (CommandException error) {
                    if (!RetryPolicy.IDEMPOTENT.allowsRetry(error)) {
                        throw RetryPolicy.IDEMPOTENT.report(error, name);
                    }
                    topology = ReplicaSetTopology.UNKNOWN;
                }
            }
            if (selection.hasPassed()) {
                throw FAILED_TO_SATISFY_READ_PREFERENCE.because(
                        "Could not find host matching read preference %s for set %s",
                        preference.raw().toBson(), connectionString);
            }
            operation.sleep(RETRY_INTERVAL);
        }
    }

    /**
     * Tries a read-only command in {@code admin} without waiting for an election: on the primary, or if there is none, on the most
     * recent secondary. If the result is empty, the caller runs the command as usual, which waits and reports errors.
     *
     * @param minTime the cluster time that a secondary must have applied
     */
    public Optional<MemberReply> tryAnyMember(RawDocument command, long minTime, Operation operation) {
        try {
            if (!withoutPrimary) {
                String member = avoidSilent(primaryFirst().getFirst(), operation);
                return Optional.of(new MemberReply(member, true, client.run(member, "admin", command, operation)));
            }
        } catch (CommandException error) {
            operation.checkAlive();
            if (!RetryPolicy.IDEMPOTENT.allowsRetry(error)) {
                return Optional.empty();
            }
            topology = ReplicaSetTopology.UNKNOWN;
        }
        Optional<MemberState> newest =
                topology(false, running -> running.await(operation), operation).newestWithoutPrimary();
        withoutPrimary = newest.isPresent();
        RawDocument request = new RawBuilder(command.size() + 64)
                .elements(command)
                .put("$readPreference", new BsonDocument("mode", new BsonString("secondaryPreferred")))
                .build();
        try {
            return newest.filter(secondary -> Long.compareUnsigned(secondary.appliedTime(), minTime) >= 0)
                    .map(secondary -> new MemberReply(
                            secondary.host(), false, client.run(secondary.host(), "admin", request, operation)));
        } catch (CommandException error) {
            operation.checkAlive();
            return Optional.empty();
        }
    }

    /** Returns a client for another replica set of the cluster. */
    public ReplicaSetClient forReplicaSet(String otherConnectionString) {
        return new ReplicaSetClient(client.unrestricted(), otherConnectionString);
    }

    /** Returns a client for one member. */
    public ReplicaSetClient only(String member) {
        return new ReplicaSetClient(client, name + "/" + member);
    }

    /** Runs a command at most once on the member that holds a cursor. It waits out an overload or a brief network failure. */
    public RawDocument runOn(String member, String database, RawDocument command, Operation operation) {
        Deadline retries = Deadline.in(operation.deadline().clock(), Timeouts.PRIMARY.millis());
        while (true) {
            try {
                return client.run(member, database, command, operation);
            } catch (CommandException error) {
                boolean temporary = error.code() == ErrorCode.RESOURCE_EXHAUSTED
                        || (ClusterClient.wasNotSent(error) && !ClusterClient.wasRefused(error));
                if (!temporary || retries.hasPassed()) {
                    throw RetryPolicy.AT_MOST_ONCE.report(error, name);
                }
            }
            operation.sleep(RETRY_INTERVAL);
        }
    }

    /** Refreshes the member list and the primary from the first member that replies. */
    public void discover(Operation operation) {
        Set<String> addresses = new LinkedHashSet<>(primaryFirst());
        addresses.add(discoveredThrough);
        for (String member : addresses) {
            BsonDocument reply = ReplicaSetTopology.hello(client, member, DISCOVERY_TIMEOUT_MILLIS, operation);
            List<String> members = membersIn(reply);
            String setName = reply.getString("setName", new BsonString("")).getValue();
            if (!members.isEmpty() && (name.isEmpty() || name.equals(setName))) {
                name = setName;
                hosts = members;
                discoveredThrough = member;
                primary = reply.getString("primary", new BsonString(members.getFirst()))
                        .getValue();
                return;
            }
        }
    }

    private List<String> primaryFirst() {
        List<String> known = hosts;
        String first = primary;
        if (known.indexOf(first) <= 0) {
            return known;
        }
        return startingWith(first);
    }

    private List<String> startingWith(String first) {
        List<String> order = new ArrayList<>(hosts);
        order.remove(first);
        order.addFirst(first);
        return order;
    }
}
