package io.ostraka.sharding.config.balancer;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Something that keeps the balancer from migrating data.
 *
 * @param command removes it in mongosh; empty if no command can
 * @param shards the draining shards that wait for it
 */
@NullMarked
public record MigrationBlocker(
        String code, Optional<Namespace> namespace, String detail, Optional<String> command, Set<ShardId> shards) {
    /** Returns one or two sentences, which end with the command. */
    public String text() {
        return detail + command.map(line -> " Run: " + line).orElse("");
    }

    public static String text(List<MigrationBlocker> blockers) {
        return blockers.stream().map(MigrationBlocker::text).collect(Collectors.joining("\n"));
    }

    /** Adds {@code blockers: [{code, ns?, detail, command?, blocksDraining}]} to a reply, unless there are none. */
    public static BsonDocument putInto(BsonDocument reply, List<MigrationBlocker> blockers) {
        return blockers.isEmpty()
                ? reply
                : reply.append(
                        "blockers",
                        new BsonArray(
                                blockers.stream().map(MigrationBlocker::toBson).toList()));
    }

    private BsonDocument toBson() {
        BsonDocument document = new BsonDocument("code", new BsonString(code));
        namespace.ifPresent(name -> document.append("ns", new BsonString(name.toString())));
        document.append("detail", new BsonString(detail));
        command.ifPresent(line -> document.append("command", new BsonString(line)));
        return document.append(
                "blocksDraining",
                new BsonArray(shards.stream()
                        .map(ShardId::name)
                        .sorted()
                        .map(BsonString::new)
                        .toList()));
    }
}
