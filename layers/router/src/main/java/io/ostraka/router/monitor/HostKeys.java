package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.problem;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.wire.auth.ClusterKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out for {@code clusterOverview} whether all hosts have this router's keys. Single use.
 *
 * <p>A fingerprint would let its reader test guesses of a key. So the router sends salted proofs to the other hosts, as in a
 * handshake, and every reply holds only a count and flags.
 */
@NullMarked
public final class HostKeys {
    private static final String COMMAND = "_ostrakaCompareKeys";

    /** {@code Secrets} keeps this field out of the log and of {@code currentOp}. */
    private static final String PROOFS = "proofs";

    private static final String SALT = "salt";
    private static final String KEYS = "keys";
    private static final String SAME = "sameKeys";
    private static final String OUTDATED = "outdated";

    private record Request(Optional<BsonValue> salt, List<BsonValue> proofs) {
        static Request parse(Fields fields) {
            var _ = fields.own();
            return new Request(fields.value(SALT), fields.has(PROOFS) ? fields.array(PROOFS) : List.of());
        }
    }

    private final Map<String, BsonDocument> replies = new HashMap<>();
    private final ClusterKey key;

    /** Makes each host read its key file first, so that the result never predates a change of a file. */
    HostKeys(ClusterProbe probe, Collection<String> hosts) {
        key = probe.key();
        if (key.keyCount() == 0) {
            return;
        }
        List<String> asked = List.copyOf(hosts);
        ask(probe, asked, new Document(COMMAND, 1));
        // Only a host that knows the command gets the proofs, because another one would not redact them.
        List<String> capable = asked.stream().filter(replies::containsKey).toList();
        replies.clear();
        ask(
                probe,
                capable,
                new Document(COMMAND, 1).append(SALT, key.salt().orElseThrow()).append(PROOFS, key.keyProofs()));
    }

    /** Returns the internal command with which a host's router replies. */
    public static Command<?> command(ClusterKey key) {
        return CommandSpec.internal(COMMAND, CommandRequirements.Kind.CONTROL, Request::parse)
                .handle((request, _) -> {
                    key.ring().reloadIfChanged();
                    boolean same = request.salt().orElse(null) instanceof BsonBinary salt
                            && key.hasSameKeys(salt, request.proofs());
                    return new BsonDocument(KEYS, new BsonInt32(key.keyCount()))
                            .append(SAME, BsonBoolean.valueOf(same))
                            .append(
                                    OUTDATED,
                                    BsonBoolean.valueOf(
                                            key.ring().reloadFailure().isPresent()));
                });
    }

    private void ask(ClusterProbe probe, List<String> hosts, Document command) {
        List<Optional<BsonDocument>> answers = probe.parallel(hosts, host -> probe.tryCall(host, command));
        for (int i = 0; i < hosts.size(); i++) {
            String host = hosts.get(i);
            answers.get(i).ifPresent(reply -> replies.put(host, reply));
        }
    }

    /** Adds {@code keys} and {@code sameKeys} to the routers of the hosts, and returns the problem if keys may differ. */
    Optional<Document> addTo(List<Document> routers, String self) {
        List<String> different = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        for (Document router : routers) {
            String host = router.getString("host");
            BsonDocument reply = replies.get(host);
            if (reply == null) {
                if (router.containsKey("onHost") && !router.containsKey("error")) {
                    unknown.add(host);
                }
            } else if (number(reply, KEYS) > 0) {
                router.append(KEYS, (int) number(reply, KEYS));
                if (!flag(reply, SAME)) {
                    router.append(SAME, false);
                    different.add(host);
                } else if (!flag(reply, OUTDATED)) {
                    // Hosts that have all rejected their files agree too, but on the keys that were to be replaced.
                    router.append(SAME, true);
                }
            }
        }
        if (!different.isEmpty()) {
            return Optional.of(problem(
                    "keysDiffer",
                    "The hosts have different keys",
                    "The keys of " + String.join(", ", different) + " differ from those of " + self
                            + ". Give every host the same key file before the next step of a rotation. See docs/operations/tls.md.",
                    ""));
        }
        if (!unknown.isEmpty() && key.keyCount() > 1) {
            return Optional.of(problem(
                    "keysUnknown",
                    "The keys of " + String.join(", ", unknown) + " cannot be compared",
                    "A host that is too busy does not reply, and one of release 0.8.0 loads its key file only when it starts. Keep the old key until every host has the new one.",
                    ""));
        }
        return Optional.empty();
    }
}
