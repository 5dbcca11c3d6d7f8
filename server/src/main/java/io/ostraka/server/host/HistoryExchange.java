package io.ostraka.server.host;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares histories directly with the other hosts, because the config server primary may itself be outdated. A host asks all
 * others before it opens its members, then one each second, and all voters of a replica set whose history is in doubt. It runs
 * as one task, and its command is thread-safe.
 */
@NullMarked
final class HistoryExchange implements Task.Step {
    static final String COMMAND = "_ostrakaHistories";

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration DISPUTE_INTERVAL = Duration.ofMillis(300);

    /**
     * The request and the reply.
     *
     * @param process differs between a host and a running copy of its directory
     * @param seen in a reply, the standing histories of the requester's replica sets
     */
    public record Message(
            @Nullable String cluster,
            String address,
            String hostId,
            String process,
            List<Held> members,
            List<SeenHistories> seen) {
        /** Returns what the sender holds of a replica set, or empty if it cannot tell. */
        Optional<History> held(String set) {
            for (Held member : members) {
                if (member.set().equals(set)) {
                    return Optional.ofNullable(member.history());
                }
            }
            return Optional.of(History.NONE);
        }
    }

    /** A member of the sender. Its history is null while it is not open. */
    public record Held(String set, @Nullable History history) {}

    private final Host host;
    private final Witness witness;
    private final String address;
    private final String process;

    /** The hosts that have sent a request, and that this one does not know: they can have joined after its data was copied. */
    private final Set<String> strangers = ConcurrentHashMap.newKeySet();

    /** The replica sets of which a running member was found to hold a beaten history. */
    private final Set<String> contested = ConcurrentHashMap.newKeySet();

    private final SequencedSet<String> unasked = new LinkedHashSet<>();
    private volatile boolean compared;
    private volatile boolean displaced;

    HistoryExchange(Host host) {
        this.host = host;
        witness = host.witness();
        address = host.settings().address();
        process = host.settings().process().ids().uuid().toString();
        compared = host.directory().file().cluster() == null;
    }

    /** Whether members may be open: the other hosts were asked once, and this process is the one at its address. */
    boolean allowsMembers() {
        return compared && !displaced;
    }

    /** Whether another process answers at this host's address, so that this one is a copy. */
    boolean isDisplaced() {
        return displaced;
    }

    Command<?> command() {
        return CommandSpec.internal(
                        COMMAND,
                        CommandRequirements.Kind.CONTROL,
                        fields -> Records.decode(
                                Message.class, fields.requiredOwnDocument().toBson()))
                .handle((request, _) -> answer(request));
    }

    private BsonDocument answer(Message request) {
        if (request.address().equals(address) && !request.process().equals(process)) {
            host.problems().noteCopy();
        } else if (hear(request) && !host.directory().file().hosts().contains(request.address())) {
            strangers.add(request.address());
        }
        List<SeenHistories> seen = new ArrayList<>();
        for (Held member : request.members()) {
            seen.add(new SeenHistories(member.set(), witness.of(member.set()).standing(), List.of()));
        }
        return Records.encode(message(seen));
    }

    private Message message(List<SeenHistories> seen) {
        HostFile file = host.directory().file();
        List<Held> members = new ArrayList<>();
        for (HostFile.Member member : file.members()) {
            History history = witness.held(member.set()).orElse(null);
            // A member that Raft has found to be diverged never opens again, so nobody must wait for its history.
            if (history == null
                    && DivergedFiles.hasDiverged(
                            HostDirectory.member(host.directory().root(), member.set()))) {
                history = History.NONE;
            }
            members.add(new Held(member.set(), history));
        }
        return new Message(file.cluster(), address, host.directory().hostId(), process, members, seen);
    }

    /** Records what another host holds and remembers. Returns false if it is no host of this cluster. */
    private boolean hear(Message message) {
        String cluster = host.directory().file().cluster();
        if (cluster == null || !cluster.equals(message.cluster()) || witness.isRemoved(message.hostId())) {
            return false;
        }
        for (Held member : message.members()) {
            History history = member.history();
            if (history != null) {
                witness.update(member.set(), seen -> seen.withHeld(history));
                if (witness.of(member.set()).hasLost(history)) {
                    contested.add(member.set());
                }
            }
        }
        for (SeenHistories remembered : message.seen()) {
            for (History history : remembered.standing()) {
                witness.update(remembered.set(), seen -> seen.withRemembered(history));
            }
        }
        return true;
    }

    @Override
    public Trigger run(Operation operation) {
        HostFile file = host.directory().file();
        if (file.cluster() == null || host.init().isUnfinished()) {
            allowMembers();
            return Trigger.poll(INTERVAL);
        }
        Message own = message(List.of());
        List<SeenHistories> doubted =
                witness.all().stream().filter(this::isInDoubt).toList();
        Set<String> targets = targets(file);
        for (SeenHistories seen : doubted) {
            targets.addAll(seen.voters());
        }
        Map<String, Message> replies = ask(targets, own, operation);
        if (!displaced) {
            for (SeenHistories seen : doubted) {
                decide(seen, replies);
            }
        }
        allowMembers();
        for (Held member : own.members()) {
            host.member(member.set()).ifPresent(HostedMember::followHistories);
        }
        host.problems().refresh();
        witness.save();
        return Trigger.poll(doubted.isEmpty() ? INTERVAL : DISPUTE_INTERVAL);
    }

    private void allowMembers() {
        if (!compared) {
            compared = true;
            host.directory()
                    .file()
                    .members()
                    .forEach(member -> host.member(member.set()).ifPresent(HostedMember::superviseSoon));
        }
    }

    private boolean isInDoubt(SeenHistories seen) {
        if (contested.remove(seen.set()) || seen.standing().size() > 1) {
            return true;
        }
        ReplicaSet member = witness.member(seen.set()).orElse(null);
        try {
            // A secondary that follows a primary gets what it lacks.
            return member != null
                    && !member.hasNoData()
                    && !member.history().missing().isEmpty()
                    && (member.primary().isEmpty() || member.history().isDisputed());
        } catch (CommandException | StorageFailure closingOrFailing) {
            return false;
        }
    }

    private Set<String> targets(HostFile file) {
        Set<String> targets = new TreeSet<>(strangers);
        strangers.removeAll(targets);
        if (unasked.isEmpty()) {
            unasked.addAll(file.hosts());
            unasked.addAll(host.hints());
            unasked.add(address);
        }
        do {
            targets.add(unasked.removeFirst());
        } while (!compared && !unasked.isEmpty());
        if (displaced) {
            targets.add(address);
        }
        return targets;
    }

    /** Returns the replies by the address of their host. */
    private Map<String, Message> ask(Set<String> targets, Message own, Operation operation) {
        Map<String, Message> replies = new HashMap<>();
        for (Map.Entry<String, Message> entry :
                host.peers().exchange(targets, own, operation).entrySet()) {
            Message reply = entry.getValue();
            if (entry.getKey().equals(address)) {
                displaced = !reply.process().equals(process);
            } else if (!reply.address().equals(address) && (hear(reply) || reply.cluster() == null)) {
                replies.put(reply.address(), reply);
            }
        }
        replies.put(address, message(List.of()));
        if (host.isRemoved()) {
            replies.remove(address);
        }
        return replies;
    }

    private void decide(SeenHistories asked, Map<String, Message> replies) {
        Map<String, History> held = new HashMap<>();
        replies.forEach((sender, reply) -> reply.held(asked.set()).ifPresent(history -> held.put(sender, history)));
        Set<String> removed = witness.removedAddresses(replies.keySet());
        // The verdict covers only what was seen before the hosts were asked. Anything later stays as it is.
        SeenHistories verdict = asked.decide(held, removed);
        witness.update(asked.set(), latest -> {
            SeenHistories merged = verdict;
            for (History history : latest.standing()) {
                merged = asked.standing().contains(history) ? merged : merged.withRemembered(history);
            }
            return merged;
        });
        boolean changedSide = false;
        for (History former : asked.standing()) {
            if (verdict.standing().stream().noneMatch(history -> history.contains(former))) {
                changedSide = true;
                if (held.values().stream().noneMatch(history -> history.contains(former))) {
                    host.problems().noteGone(asked.set(), former);
                }
            }
        }
        if (changedSide) {
            host.flushRouter();
        }
    }
}
