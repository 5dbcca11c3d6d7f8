package io.ostraka.acceptance.simulation;

import io.ostraka.node.member.Member;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * What happened in a life, for whoever looks for the reason of a failure: what clients asked and were told, in memory, as a line
 * printed at another time would make another life of it; and what the config server knows in the end.
 */
final class Story {
    /** The changelog of ten lives is shorter. */
    private static final int ROWS_MAX = 50_000;

    private final List<String> lines = new ArrayList<>();
    private final Scheduler clock;

    Story(Scheduler clock) {
        this.clock = clock;
    }

    void tell(String what) {
        lines.add(clock.wallMillis() + " " + what);
    }

    /** @param configServer asked directly */
    void print(Client configServer, List<Member> shards) {
        lines.forEach(System.out::println);
        for (String each : List.of("changelog", "collections", "chunks", "databases", "coordinators", "movePlans")) {
            BsonDocument find =
                    new BsonDocument("find", new BsonString(each)).append("batchSize", new BsonInt32(ROWS_MAX));
            configServer.all("config", find).forEach(row -> System.out.println(each + " " + row.toJson()));
        }
        for (Member shard : shards) {
            shard.snapshots()
                    .catalog()
                    .all()
                    .forEach(entry ->
                            System.out.println(shard.settings().address().get() + " " + entry.namespace() + " "
                                    + entry.uuid() + " " + entry.ownership()));
        }
    }
}
