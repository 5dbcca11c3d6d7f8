package io.ostraka.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ShardRow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostLayoutTest {
    private static final List<String> HOSTS = List.of("a", "b", "c");

    /** Takes the zone of each shard: none if it is empty, and none for a shard that is "draining". */
    private static HostLayout layout(List<String> shardZones, Set<String> bound, String... zoneOptions) {
        Map<String, ShardRow> shards = new LinkedHashMap<>();
        for (String zone : shardZones) {
            String set = "shard" + shards.size();
            ShardRow shard = ShardRow.create(new ShardId("name of " + set), set, List.of("old:1"), new BsonTimestamp());
            if (zone.equals("draining")) {
                shard = shard.draining(true);
            } else if (!zone.isEmpty()) {
                shard.document().put("tags", new BsonArray(List.of(new BsonString(zone))));
            }
            shards.put(set, shard);
        }
        List<String> sets = new ArrayList<>(List.of("config"));
        sets.addAll(shards.keySet());
        return new HostLayout(
                sets, new RestoredCatalog(shards, bound, Set.of()), NewHosts.parse(HOSTS, List.of(zoneOptions)));
    }

    private static List<String> options(HostLayout layout) {
        return layout.startCommands(Path.of("to"), true).stream()
                .map(command -> command.replaceAll(".* --port 27017 | --keyFile FILE", ""))
                .toList();
    }

    @Test
    void theHostsAskForAsManyShardsAsStay() {
        assertThat(options(layout(List.of("", ""), Set.of())))
                .containsExactly("--shards 0", "--shards 1", "--shards 1");
        assertThat(options(layout(List.of("draining", "", "", "", ""), Set.of())))
                .containsExactly("--shards 1", "--shards 1", "--shards 2");
    }

    @Test
    void aZonedShardGoesOnlyToAHostThatNamesItsZone() {
        HostLayout layout = layout(List.of("", "eu", "eu"), Set.of("eu"), "A=eu", "b=", "c:27017=us");
        assertThat(layout.addresses())
                .isEqualTo(Map.of("shard1", "a:27018", "shard2", "a:27019", "config", "b:27018", "shard0", "c:27018"));
        assertThat(options(layout)).containsExactly("--shards 2 --zones eu", "--shards 0", "--shards 1 --zones us");
        assertThat(layout.notes()).isEmpty();
    }

    @Test
    void aBoundZoneNeedsTheZonesOfEveryHostAndOneThatNamesIt() {
        assertThatThrownBy(() -> layout(List.of("eu"), Set.of("eu"), "a=eu", "b="))
                .hasMessageContainingAll("bound to hosts: eu", "missing for c:27017");
        assertThatThrownBy(() -> layout(List.of("eu"), Set.of("eu"), "a=us", "b=", "c="))
                .hasMessageContaining("may hold shard0. It needs one with --zones HOST=eu");
    }

    @Test
    void aRestoreCanBindAZoneAndReportsOneThatItDoesNotBind() {
        HostLayout layout = layout(List.of("eu", "us"), Set.of(), "c=eu");
        assertThat(layout.addresses()).containsEntry("shard0", "c:27018");
        assertThat(layout.notes()).singleElement().asString().contains("any host: us.");
    }

    @Test
    void aHostTakesNoMoreShardsThanItCanAskFor() {
        assertThat(options(layout(Collections.nCopies(54, ""), Set.of()))).containsOnly("--shards 18");
        assertThatThrownBy(() -> layout(Collections.nCopies(19, "eu"), Set.of(), "a=eu"))
                .hasMessageContaining("needs more hosts");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            eu        | takes HOST=A,B
            a         | takes HOST=A,B
            d=eu      | takes HOST=A,B
            a=eu,     | empty name
            a=eu a=us | twice
            """)
    void malformedZonesAreRejected(String options, String message) {
        assertThatThrownBy(() -> NewHosts.parse(HOSTS, List.of(options.split(" ", -1))))
                .hasMessageContaining(message);
    }

    @Test
    void tlsIsKeptOrItsLossIsReported() {
        OriginalTls required = new OriginalTls(Optional.of("requireTLS"));
        assertThat(required.options()).startsWith(" --tlsMode requireTLS ");
        assertThat(required.note(true)).contains("has no TLS");
        assertThat(new OriginalTls(Optional.empty()).note(false)).contains("does not record");
        assertThat(new OriginalTls(Optional.of("disabled")).options()).isEqualTo(" --tlsMode disabled");
    }
}
