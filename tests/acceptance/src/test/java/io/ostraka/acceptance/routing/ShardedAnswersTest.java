package io.ostraka.acceptance.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares three shards with one member, and the shards that a request contacts with those that explain names. */
@Tag("scaled")
class ShardedAnswersTest {
    /** Explain takes one statement of update or delete, and names the shards of the collection that the command reads first. */
    private static final Set<Command> NOT_EXPLAINED = Set.of(
            Command.INSERT,
            Command.INSERT_BATCH,
            Command.UPSERT_BATCH,
            Command.BULK_UPDATE_MANY,
            Command.BULK_UPSERT_ONE,
            Command.BULK_DELETE_ONE,
            Command.MERGE,
            Command.LOOKUP_FROM_OTHER,
            Command.UNION_WITH_OTHER);

    @TempDir
    Path directory;

    @Test
    void aClusterAnswersAsOneMemberDoesAndContactsTheExplainedShards() throws IOException {
        long seed = TestSize.seed(1);
        Random random = new Random(seed);
        List<Combination> combinations = new ArrayList<>(Combinations.coveringAllPairs(random));
        combinations.addAll(Combinations.sample(random, TestSize.of(0, 3_000, 200_000)));
        List<String> failures = new ArrayList<>();
        try (OneNode node = new OneNode(directory);
                EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(3));
                Deployment member = new Deployment("mongodb://127.0.0.1:" + node.port(), true);
                Deployment router = new Deployment(cluster.connectionString(), true);
                ShardContacts contacts = new ShardContacts(cluster)) {
            for (Combination combination : combinations) {
                check(combination, member.run(combination), router, contacts)
                        .ifPresent(failure -> failures.add(combination + failure));
            }
        }
        assertThat(failures.size())
                .as("failures of %d with -Dostraka.seed=%d%n%s", combinations.size(), seed, String.join("\n", failures))
                .isZero();
    }

    /** Runs a combination through the router, and describes what is wrong. */
    private static Optional<String> check(
            Combination combination, Outcome expected, Deployment router, ShardContacts contacts) {
        Deployment.Subject subject = router.prepare(combination);
        boolean missingView = combination.command() == Command.FIND_IN_VIEW
                && combination.missing().isNamespace();
        Optional<BsonDocument> explanation = NOT_EXPLAINED.contains(combination.command()) || missingView
                ? Optional.empty()
                : Optional.of(router.explain(combination, subject));
        List<Long> counts = contacts.count(subject);
        List<BsonDocument> replies = router.send(combination, subject);
        Set<String> contacted = contacts.contactedSince(counts, subject);
        Outcome actual = router.outcome(combination, subject, replies);

        if (!actual.text().equals(expected.text())
                && !ShardingLimits.rejects(combination, actual)
                && !ShardingLimits.repeatsId(combination, expected)) {
            return Optional.of("\n  member: " + expected.describe(actual) + "\n  router: " + actual.describe(expected));
        }
        if (explanation.isEmpty() || !actual.errors().isEmpty()) {
            return Optional.empty();
        }
        if (explanation.get().containsKey("errmsg")) {
            return Optional.of("\n  contacted: " + contacted + "\n  explained: " + explanation.get());
        }
        Set<String> explained = ShardContacts.explained(explanation.get());
        // Only execution finds the shard that receives a new or moved document, or a new database.
        int receivers = combination.command().upserts
                        || combination.update().assignsKey()
                        || (combination.command().writes() && combination.missing() == Missing.DATABASE)
                ? 1
                : 0;
        return contacted.containsAll(explained) && contacted.size() <= explained.size() + receivers
                ? Optional.empty()
                : Optional.of("\n  contacted: " + contacted + "\n  explained: " + explained);
    }
}
