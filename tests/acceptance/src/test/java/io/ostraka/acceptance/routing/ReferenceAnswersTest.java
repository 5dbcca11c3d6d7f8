package io.ostraka.acceptance.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.DocumentedDifferences;
import io.ostraka.acceptance.reference.ReferenceServers;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares three shards of Ostraka with three of MongoDB. Where MongoDB's cluster and its replica set answer differently,
 * Ostraka may answer as either does.
 */
@Tag("reference")
class ReferenceAnswersTest {
    @TempDir
    Path directory;

    @Test
    void aClusterAnswersAsMongodbDoes() throws IOException {
        long seed = Seeds.fresh();
        Set<String> subjects = DocumentedDifferences.subjects();
        List<String> failures = new ArrayList<>();
        try (ReferenceServers servers = new ReferenceServers(directory);
                Deployment cluster = new Deployment(servers.mongodb(true), false);
                Deployment replicaSet = new Deployment(servers.mongodb(false), false);
                Deployment ostraka = new Deployment(servers.ostraka(), true)) {
            for (Combination combination : Combinations.coveringAllPairs(new Random(seed))) {
                Outcome expected = cluster.run(combination).forMongodb();
                Outcome actual = ostraka.run(combination).forMongodb();
                if (actual.text().equals(expected.text())
                        || (ShardingLimits.rejects(combination, actual)
                                && ShardingLimits.rejects(combination, expected))
                        || subject(combination, expected)
                                .filter(subjects::contains)
                                .isPresent()) {
                    continue;
                }
                Outcome unsharded = replicaSet.run(combination).forMongodb();
                if (!actual.text().equals(unsharded.text())) {
                    failures.add(combination + "\n  MongoDB: " + expected.describe(actual)
                            + "\n  MongoDB's replica set: " + unsharded.describe(actual)
                            + "\n  Ostraka: " + actual.describe(expected));
                }
            }
        }
        assertThat(failures.size())
                .as("failures with -Dostraka.seed=%d%n%s", seed, String.join("\n", failures))
                .isZero();
    }

    /** Returns the subject in differences-in-detail.md that explains why only MongoDB rejects a combination. */
    private static Optional<String> subject(Combination combination, Outcome mongodb) {
        Command command = combination.command();
        List<Integer> errors = mongodb.errors();
        if (command.upserts && errors.contains(ErrorCode.QUERY_FEATURE_NOT_ALLOWED.number())) {
            return Optional.of("$expr in an upsert");
        }
        if (command == Command.UPSERT_MANY && errors.contains(ErrorCode.SHARD_KEY_NOT_FOUND.number())) {
            return Optional.of("Upserts with multi: true");
        }
        if (command == Command.MAP_REDUCE && combination.option() == Option.MAJORITY) {
            return Optional.of("Where scripts run");
        }
        if (command == Command.UNION_WITH_OTHER && combination.context().isTransaction()) {
            return Optional.of("distinct, $unionWith and creating a collection in a transaction across shards");
        }
        return Optional.empty();
    }
}
