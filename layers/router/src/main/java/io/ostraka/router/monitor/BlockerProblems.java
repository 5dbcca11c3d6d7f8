package io.ostraka.router.monitor;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Turns the {@code blockers} of {@code balancerStatus} into problems of the overview. */
@NullMarked
final class BlockerProblems {
    private BlockerProblems() {}

    /** Most blockers are deliberate or temporary, and become a problem only while a drain waits for them. */
    static List<Document> of(BsonDocument balancerStatus) {
        return Replies.list(balancerStatus, "blockers").stream()
                .flatMap(blocker -> title(blocker).map(title -> problem(blocker, title)).stream())
                .toList();
    }

    private static Optional<String> title(BsonDocument blocker) {
        return switch (Replies.text(blocker, "code")) {
            case "balancerOff" -> Optional.of("The balancer is off");
            case "missingShardKeyIndex" ->
                Optional.of("The chunks of " + Replies.text(blocker, "ns") + " cannot migrate");
            default ->
                Optional.of(blocker.getArray("blocksDraining").stream()
                                .map(shard -> shard.asString().getValue())
                                .collect(Collectors.joining(", ")))
                        .filter(shards -> !shards.isEmpty())
                        .map(shards -> "The drain of " + shards + " is blocked");
        };
    }

    private static Document problem(BsonDocument blocker, String title) {
        Document problem = Replies.problem(
                Replies.text(blocker, "code"),
                title,
                Replies.text(blocker, "detail"),
                Replies.text(blocker, "command"));
        return blocker.containsKey("ns") ? problem.append("ns", Replies.text(blocker, "ns")) : problem;
    }
}
