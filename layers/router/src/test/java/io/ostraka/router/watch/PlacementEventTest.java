package io.ostraka.router.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.watch.PlacementEvent.Ddl;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class PlacementEventTest {
    @Test
    void onlyARenameFromOrToTheCollectionIsAnEvent() {
        assertThat(parse(rename("db.c", "db.x"))).contains(new Ddl(false));
        assertThat(parse(rename("db.x", "db.c"))).contains(new Ddl(false));
        assertThat(parse(endOfRename("db.c"))).contains(new Ddl(false));
        assertThat(parse(rename("db.x", "db.y"))).isEmpty();
        assertThat(parse(endOfRename("db.x"))).isEmpty();
        assertThat(parse(rename("other.x", "other.c"))).isEmpty();
    }

    private static BsonDocument rename(String from, String to) {
        return endOfRename(from).append("fullDocument", new BsonDocument("to", new BsonString(to)));
    }

    private static BsonDocument endOfRename(String from) {
        return BsonDocument.parse(
                "{ns: {db: 'config', coll: 'coordinators'}, documentKey: {_id: {type: 'renameCollection', ns: '" + from
                        + "'}}}");
    }

    private static Optional<PlacementEvent> parse(BsonDocument event) {
        return PlacementEvent.parse(RawDocument.of(event), Optional.of(new Namespace("db", "c")));
    }
}
