package io.ostraka.sharding.zones;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.Records;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import java.util.List;
import java.util.Set;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class ZoneRuleTest {
    @Test
    void aShardAcceptsItsZonesAndUnzonedData() {
        ZoneRule.Place shard = ZoneRule.shard(Set.of("eu"), false);

        assertThat(ZoneRule.allows(List.of("eu"), shard)).isTrue();
        assertThat(ZoneRule.allows(List.of(), shard)).isTrue();
        assertThat(ZoneRule.allows(List.of("eu", "us"), shard)).isFalse();
    }

    @Test
    void aDedicatedShardAcceptsOnlyItsZone() {
        ZoneRule.Place shard = ZoneRule.shard(Set.of("tenant-shard1"), true);

        assertThat(ZoneRule.allows(List.of("tenant-shard1"), shard)).isTrue();
        assertThat(ZoneRule.allows(List.of(), shard)).isFalse();
    }

    @Test
    void onlyBoundZonesConstrainAHost() {
        ZoneRule.Place host = ZoneRule.host(List.of("eu"), Set.of("eu", "us"));

        assertThat(ZoneRule.allows(List.of("eu", "unbound"), host)).isTrue();
        assertThat(ZoneRule.allows(List.of(), host)).isTrue();
        assertThat(ZoneRule.allows(List.of("eu", "us"), host)).isFalse();
    }

    @Test
    void aZoneIsBoundByItsDocumentOrByAHostThatIsNotRemoved() {
        List<BsonDocument> hosts = List.of(host("us", HostRow.State.DRAINING), host("asia", HostRow.State.REMOVED));

        assertThat(BoundZones.of(List.of(BsonDocument.parse("{_id: 'eu'}")), hosts))
                .containsExactly("eu", "us");
    }

    private static BsonDocument host(String zone, HostRow.State state) {
        return Records.encode(
                HostRow.of(zone + ":27017", "id", "original", new HostProfile("", List.of(zone), 1), state));
    }
}
