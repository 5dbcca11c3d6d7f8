package io.ostraka.sharding.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class DatabaseCacheTest {
    private static final BsonDocument VERSION = BsonDocument.parse("{lastMod: 1}");
    private static final KnownDatabase DATABASE = new KnownDatabase(VERSION, Set.of(), 0, 0, 0);

    private final DatabaseCache cache = new DatabaseCache();

    @Test
    void aClosedDatabaseOpensWhenTheConfigServersReportThat() {
        cache.load("d", () -> new DatabaseCache.Loaded(DATABASE, true));
        assertThat(cache.version("d")).isEmpty();
        assertThat(cache.closedVersion("d")).contains(VERSION);

        cache.load("d", () -> new DatabaseCache.Loaded(DATABASE, false));
        assertThat(cache.version("d")).contains(VERSION);
        assertThat(cache.closedVersion("d")).isEmpty();
    }

    @Test
    void aReplyFromBeforeAnInvalidationIsNotCached() {
        KnownDatabase loaded = cache.load("d", () -> {
            cache.close("d", VERSION);
            return new DatabaseCache.Loaded(DATABASE, false);
        });
        assertThat(loaded).isEqualTo(DATABASE);
        assertThat(cache.find("d")).isEmpty();
        assertThat(cache.closedVersion("d")).contains(VERSION);

        cache.forget("d");
        assertThat(cache.closedVersion("d")).isEmpty();
    }
}
