package io.ostraka.sharding.config.zones;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ZoneGuard;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TenantZonesTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{tenant: 1}"));
    private static final int TENANTS = 12;

    private static BsonDocument bound(int value) {
        return new BsonDocument("tenant", new BsonInt32(value));
    }

    private static List<String> zonesAt(TenantZones zones, int point) {
        return zones.rows().stream()
                .filter(row -> ZoneGuard.range(KEY, row).contains(KEY.bounds().encode(bound(point))))
                .map(row -> row.getString("tag").getValue())
                .toList();
    }

    @Test
    void everyKeyHasItsTenantsZoneOrItsFormerOneAfterAnyMovesAndReleases() {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            List<BsonDocument> stored = new ArrayList<>();
            for (int min = 0, max; min < 4 * TENANTS; min = max) {
                max = min + 1 + random.nextInt(12);
                if (random.nextInt(4) > 0) {
                    stored.add(new BsonDocument("_id", new BsonInt32(min))
                            .append("min", bound(min))
                            .append("max", bound(max))
                            .append("tag", new BsonString("z" + random.nextInt(2))));
                }
            }
            Namespace namespace = new Namespace("d", "c");
            TenantZones before = new TenantZones(namespace, KEY, stored, ObjectId::new);
            TenantZones zones = new TenantZones(namespace, KEY, stored, ObjectId::new);
            Set<Integer> moved = new HashSet<>();
            for (int step = 0; step < 20; step++) {
                int tenant = random.nextInt(TENANTS);
                zones.release(new BsonInt64(tenant));
                moved.remove(tenant);
                if (random.nextBoolean()) {
                    zones.assign(new BsonInt32(tenant), bound(4 * tenant), bound(4 * tenant + 4), "own" + tenant);
                    moved.add(tenant);
                }
                for (int point = 0; point < 4 * TENANTS; point++) {
                    assertThat(zonesAt(zones, point))
                            .as("seed %d", seed)
                            .isEqualTo(moved.contains(point / 4) ? List.of("own" + point / 4) : zonesAt(before, point));
                }
            }
            moved.forEach(tenant -> zones.release(new BsonInt32(tenant)));
            assertThat(zones.rows()).hasSizeLessThanOrEqualTo(stored.size());
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'a' | 'a '",
                "5 | 5.5",
                "-1 | 0",
                "0 | 0.001",
                "NumberLong('9007199254740993') | NumberLong('9007199254740994')",
                "ObjectId('0000000000000000000000ff') | ObjectId('000000000000000000000100')",
                "UUID('00000000-0000-4000-8000-0000000000ff') | UUID('00000000-0000-4000-8000-000000000100')"
            })
    void aRangeEndsBeforeTheNextTenant(String tenant, String next) {
        BsonDocument values = BsonDocument.parse("{tenant: " + tenant + ", next: " + next + "}");
        BsonValue end = TenantRanges.successor(values.get("tenant"));
        assertThat(KeyString.of(end))
                .isGreaterThan(KeyString.of(values.get("tenant")))
                .isLessThanOrEqualTo(KeyString.of(values.get("next")));
    }
}
