package io.ostraka.router.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each placement event, applied forwards and backwards. A stream reads the shard a, and the cluster has a, b and c. */
class StreamShardsTest {
    private static final Generation GENERATION = new Generation(new ObjectId(1, 1), new BsonTimestamp(1, 1));
    private static final Map<String, PlacementEvent> EVENTS = Map.ofEntries(
            Map.entry("migration from it", new PlacementEvent.Migrated(new ShardId("a"), new ShardId("b"))),
            Map.entry("migration to it", new PlacementEvent.Migrated(new ShardId("b"), new ShardId("a"))),
            Map.entry("other migration", new PlacementEvent.Migrated(new ShardId("b"), new ShardId("c"))),
            Map.entry("new primary", new PlacementEvent.PrimaryShardSet(new ShardId("b"))),
            Map.entry("same generation", new PlacementEvent.CollectionWritten(GENERATION)),
            Map.entry(
                    "new generation",
                    new PlacementEvent.CollectionWritten(new Generation(new ObjectId(2, 2), new BsonTimestamp(2, 2)))),
            Map.entry("DDL", new PlacementEvent.Ddl(false)),
            Map.entry("its addition", new PlacementEvent.ShardAdded(new ShardId("a"), 1)),
            Map.entry("other addition", new PlacementEvent.ShardAdded(new ShardId("d"), 1)),
            Map.entry("its removal", new PlacementEvent.ShardRemoved(new ShardId("a"))),
            Map.entry("other removal", new PlacementEvent.ShardRemoved(new ShardId("b"))));

    /** A question mark stands for unknown owners. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # event           | after: tracked | untracked | unknown | before: tracked | untracked
            migration from it | ab   | ab   | ?abc  | a  | a
            migration to it   | a    | a    | ?abc  | ab | ab
            other migration   | a    | a    | ?abc  | a  | a
            new primary       | a    | ab   | ?abc  | a  | ?
            same generation   | a    | ?abc | ?abc  | ?  | ?
            new generation    | ?abc | ?abc | ?abc  | ?  | ?
            DDL               | ?abc | ?abc | ?abc  | ?  | ?
            its addition      | a    | a    | ?abc  | '' | ''
            other addition    | a    | a    | ?abcd | a  | a
            its removal       | ''   | ''   | ?bc   | a  | a
            other removal     | a    | a    | ?ac   | a  | a
            """)
    void anEventChangesTheShards(
            String name,
            String tracked,
            String untracked,
            String unknown,
            String trackedBefore,
            String untrackedBefore) {
        PlacementEvent event = EVENTS.get(name);
        Set<ShardId> all = Set.of(new ShardId("a"), new ShardId("b"), new ShardId("c"));
        var ofTracked = new StreamShards.Owners(Set.of(new ShardId("a")), Optional.of(GENERATION));
        var ofUntracked = new StreamShards.Owners(Set.of(new ShardId("a")), Optional.empty());

        assertThat(Stream.of(ofTracked, ofUntracked, new StreamShards.Unknown(all))
                        .map(shards -> describe(shards.after(event, () -> all))))
                .containsExactly(tracked, untracked, unknown);
        assertThat(Stream.of(ofTracked, ofUntracked)
                        .map(shards -> shards.before(event)
                                .map(StreamShardsTest::describe)
                                .orElse("?")))
                .containsExactly(trackedBefore, untrackedBefore);
    }

    static String describe(StreamShards shards) {
        return (shards instanceof StreamShards.Unknown ? "?" : "")
                + shards.shards().stream().map(ShardId::name).sorted().collect(Collectors.joining());
    }
}
