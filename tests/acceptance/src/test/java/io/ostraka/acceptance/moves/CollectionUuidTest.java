package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.SharedCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command with a {@code collectionUUID} runs only on the collection that has this UUID. */
@Timeout(120)
@ExtendWith(SharedCluster.class)
class CollectionUuidTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wrongUuidIsRejectedAndRightOneAccepted(boolean sharded, SharedCluster shared) throws IOException {
        List<String> commands = new ArrayList<>(List.of(
                "{createIndexes: 'c', indexes: [{key: {k: 1, j: 1}, name: 'kj'}, {key: {x: 1}, name: 'x'}], UUID}",
                "{insert: 'c', documents: [{_id: 1}], UUID}",
                "{update: 'c', updates: [{q: {_id: 1}, u: {$set: {a: 1}}}], UUID}",
                "{delete: 'c', deletes: [{q: {}, limit: 0}], UUID}",
                "{bulkWrite: 1, ops: [{insert: 0, document: {_id: 2}}], nsInfo: [{ns: '@db.c', UUID}], $db: 'admin'}",
                "{collMod: 'c', validationLevel: 'off', UUID}",
                "{dropIndexes: 'c', index: 'x', UUID}",
                "{renameCollection: '@db.c', to: '@db.d', UUID, $db: 'admin'}",
                "{drop: 'd', UUID}"));
        if (sharded) {
            commands.addFirst("{shardCollection: '@db.c', key: {k: 1}, UUID, $db: 'admin'}");
            commands.add(2, "{reshardCollection: '@db.c', key: {k: 1}, UUID, $db: 'admin'}");
            commands.add(3, "{refineCollectionShardKey: '@db.c', key: {k: 1, j: 1}, UUID, $db: 'admin'}");
        }
        try (Server router = new Server(shared.cluster().connectionString(0), "uuid_" + sharded)) {
            String right = create(router, "c");
            String wrong = create(router, "other");
            for (String command : commands) {
                assertThat(router.run(command.replace("UUID", wrong)).toJson())
                        .as(command)
                        .contains("\"code\": 361", "\"actualCollection\": \"other\"");
                assertThat(router.run(command.replace("UUID", right)).toJson())
                        .as(command)
                        .doesNotContain("errmsg");
            }
            assertThat(router.run("{drop: 'd', " + right + "}")).containsEntry("code", new BsonInt32(361));
        }
    }

    private static String create(Server router, String name) {
        router.run("{create: '" + name + "'}");
        BsonValue listed = router.run("{listCollections: 1, filter: {name: '" + name + "'}}")
                .getDocument("cursor")
                .getArray("firstBatch")
                .getFirst();
        return "collectionUUID: {$uuid: '"
                + listed.asDocument().getDocument("info").getBinary("uuid").asUuid() + "'}";
    }
}
