package io.ostraka.wire.replicaset;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The state of a replica set's readable members at one time, for server selection. */
@NullMarked
record ReplicaSetTopology(List<MemberState> members, long atNanos) {
    static final ReplicaSetTopology UNKNOWN = new ReplicaSetTopology(List.of(), 0);

    private static final long MAX_AGE_NANOS = 2_000_000_000L;
    static final long PROBE_TIMEOUT_MILLIS = 2_000;

    record MemberState(
            String host, boolean primary, BsonDocument tags, long lastWriteMillis, long appliedTime, long pingMillis) {}

    /** Returns a member's state, or empty if it cannot serve reads. */
    static Optional<MemberState> probe(ClusterClient client, String host, Clock clock) {
        long sent = clock.nanos();
        BsonDocument reply =
                hello(client, host, PROBE_TIMEOUT_MILLIS, Operation.ofProcess("hello", "admin", Deadline.never(clock)));
        boolean primary = BsonBoolean.TRUE.equals(reply.get("isWritablePrimary"));
        if (!primary && !BsonBoolean.TRUE.equals(reply.get("secondary"))) {
            return Optional.empty();
        }
        long written =
                reply.getDocument("lastWrite", new BsonDocument()).get("lastWriteDate") instanceof BsonDateTime date
                        ? date.getValue()
                        : 0;
        return Optional.of(new MemberState(
                host,
                primary,
                reply.getDocument("tags", new BsonDocument()),
                written,
                reply.getDocument("lastWrite", new BsonDocument())
                        .getDocument("opTime", new BsonDocument())
                        .getTimestamp("ts", new BsonTimestamp())
                        .getValue(),
                (clock.nanos() - sent) / 1_000_000));
    }

    /** Returns a member's reply to {@code hello}, or an empty document if it is unreachable. */
    static BsonDocument hello(ClusterClient client, String host, long timeoutMillis, Operation operation) {
        try {
            return client.run(
                            host,
                            "admin",
                            new RawBuilder().put("hello", 1).build(),
                            Operation.ofProcess(
                                    "hello", "admin", operation.deadline().atMost(timeoutMillis)))
                    .toBson();
        } catch (CommandException unreachable) {
            operation.checkAlive();
            return new BsonDocument();
        }
    }

    /** Returns the secondary that has applied the most, unless there is a primary. A removed member is behind any that knows of its removal. */
    Optional<MemberState> newestWithoutPrimary() {
        return members.stream().anyMatch(MemberState::primary)
                ? Optional.empty()
                : members.stream().max(Comparator.comparing(MemberState::appliedTime, Long::compareUnsigned));
    }

    boolean isDueForRefresh(Clock clock) {
        return members.isEmpty() || clock.nanos() - atNanos >= MAX_AGE_NANOS / 2;
    }

    boolean isStale(Clock clock) {
        return members.isEmpty() || clock.nanos() - atNanos >= MAX_AGE_NANOS;
    }

    /** Whether this is too old to use even while a refresh is running. */
    boolean isExpired(Clock clock) {
        return members.isEmpty() || clock.nanos() - atNanos >= 5 * MAX_AGE_NANOS;
    }

    BsonArray describe(List<String> hosts) {
        BsonArray descriptions = new BsonArray();
        for (String host : hosts) {
            Optional<MemberState> state = members.stream()
                    .filter(member -> member.host().equals(host))
                    .findFirst();
            boolean primary = state.map(MemberState::primary).orElse(false);
            BsonDocument description = new BsonDocument("addr", new BsonString(host))
                    .append("ok", BsonBoolean.valueOf(state.isPresent()))
                    .append("ismaster", BsonBoolean.valueOf(primary))
                    .append("hidden", BsonBoolean.FALSE)
                    .append("secondary", BsonBoolean.valueOf(state.isPresent() && !primary));
            state.ifPresent(
                    member -> description.append("pingTimeMillis", new BsonDouble((double) member.pingMillis())));
            state.filter(member -> !member.tags().isEmpty())
                    .ifPresent(member -> description.append("tags", member.tags()));
            descriptions.add(description);
        }
        return descriptions;
    }

    /** Returns the members that satisfy a read preference, best first. */
    List<String> candidates(ReadPreference read, ReadRouting routing, int turn) {
        Optional<MemberState> primary =
                members.stream().filter(MemberState::primary).findFirst();
        List<MemberState> secondaries = members.stream()
                .filter(member -> !member.primary())
                .filter(member -> isFresh(member, primary, read))
                .toList();
        List<String> chosen = new ArrayList<>();
        switch (read.mode()) {
            case PRIMARY -> primary.ifPresent(member -> chosen.add(member.host()));
            case PRIMARYPREFERRED -> {
                primary.ifPresent(member -> chosen.add(member.host()));
                chosen.addAll(tagged(secondaries, read, routing, turn));
            }
            case SECONDARY -> chosen.addAll(tagged(secondaries, read, routing, turn));
            case SECONDARYPREFERRED -> {
                chosen.addAll(tagged(secondaries, read, routing, turn));
                primary.ifPresent(member -> chosen.add(member.host()));
            }
            case NEAREST -> {
                List<MemberState> all = new ArrayList<>(secondaries);
                primary.ifPresent(all::add);
                chosen.addAll(tagged(all, read, routing, turn));
            }
        }
        return chosen;
    }

    /** Without a primary, staleness is measured against the most recent secondary. */
    private boolean isFresh(MemberState member, Optional<MemberState> primary, ReadPreference read) {
        return read.maxStalenessSeconds() < 0
                || primary.orElseGet(() -> Collections.max(
                                                members, Comparator.comparingLong(MemberState::lastWriteMillis)))
                                        .lastWriteMillis()
                                - member.lastWriteMillis()
                        <= read.maxStalenessSeconds() * 1_000;
    }

    /** Returns the members of the first tag set that matches any, rotated to spread the load. */
    private static List<String> tagged(List<MemberState> members, ReadPreference read, ReadRouting routing, int turn) {
        List<BsonDocument> sets = read.tags().isEmpty() ? List.of(new BsonDocument()) : read.tags();
        for (BsonDocument set : sets) {
            List<MemberState> matching = members.stream()
                    .filter(member -> member.tags().entrySet().containsAll(set.entrySet()))
                    .toList();
            if (!matching.isEmpty()) {
                return read.mode() == ReadPreference.Mode.NEAREST
                        ? localFirst(matching, routing, turn)
                        : rotated(matching, routing.latencyWindowMillis(), turn);
            }
        }
        return List.of();
    }

    private static List<String> localFirst(List<MemberState> members, ReadRouting routing, int turn) {
        List<MemberState> local = new ArrayList<>();
        List<MemberState> remote = new ArrayList<>();
        for (MemberState member : members) {
            (routing.isLocal(member.tags()) ? local : remote).add(member);
        }
        List<String> order = new ArrayList<>(rotated(local, routing.latencyWindowMillis(), turn));
        order.addAll(rotated(remote, routing.latencyWindowMillis(), turn));
        return order;
    }

    /** The near members take turns, and the others follow as fallbacks. */
    private static List<String> rotated(List<MemberState> members, long windowMillis, int turn) {
        if (members.isEmpty()) {
            return List.of();
        }
        List<MemberState> order = new ArrayList<>(members);
        order.sort(Comparator.comparingLong(MemberState::pingMillis));
        long limit = order.getFirst().pingMillis() + windowMillis;
        int preferred = (int)
                order.stream().filter(member -> member.pingMillis() <= limit).count();
        Collections.rotate(order.subList(0, preferred), turn);
        return order.stream().map(MemberState::host).toList();
    }

    /** Whether a hedged read may use the second candidate without overriding the mode's preference. */
    boolean canHedge(List<String> candidates, ReadPreference read) {
        return candidates.size() > 1
                && (read.mode() == ReadPreference.Mode.NEAREST
                        || members.stream()
                                .noneMatch(member -> member.primary()
                                        && candidates.subList(0, 2).contains(member.host())));
    }
}
