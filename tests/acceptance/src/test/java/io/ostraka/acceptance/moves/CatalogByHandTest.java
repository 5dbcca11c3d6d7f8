package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import com.mongodb.client.result.UpdateResult;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;

/** Rows of the catalog that people and shells write themselves: checked as a whole, however the write is made. */
@ExtendWith(SharedCluster.class)
class CatalogByHandTest {
    private static Document row(String min, String max, String zone) {
        return new Document("ns", "byhand.things")
                .append("min", Document.parse(min))
                .append("max", Document.parse(max))
                .append("tag", zone);
    }

    private static int refusal(MongoCollection<Document> tags, Document row) {
        return code(() -> tags.insertOne(row));
    }

    private static int code(Executable write) {
        return Assertions.assertThrows(MongoException.class, write).getCode();
    }

    private static int update(MongoCollection<Document> rows, String id, String update) {
        return code(
                () -> rows.updateOne(Filters.eq("_id", id), Document.parse(update), new UpdateOptions().upsert(true)));
    }

    @Test
    void settingsAreCheckedAsAWhole(SharedCluster shared) {
        MongoCollection<Document> settings = new Admin(shared.client()).config("settings");
        List<Document> before = settings.find().into(new ArrayList<>());
        assertThat(before).contains(new Document("_id", "chunksize").append("value", 1));
        for (String wrong : List.of(
                "{$set: {value: 0}}",
                "{$set: {value: 1025}}",
                "{$set: {value: 1.5}}",
                "{$set: {value: '64'}}",
                "{$set: {size: 64}}",
                "{$unset: {value: 1}}",
                "{$inc: {value: 5000}}",
                "{$rename: {value: 'size'}}")) {
            assertThat(update(settings, "chunksize", wrong)).as(wrong).isEqualTo(2);
        }
        for (String wrong : List.of(
                "{$set: {activeWindow: '23:00-6:00'}}",
                "{$set: {activeWindow: {start: '23:00'}}}",
                "{$set: {activeWindow: {start: '23:00', stop: '24:30'}}}",
                "{$set: {activeWindow: {start: '9:00', stop: '09:00'}}}",
                "{$set: {'activeWindow.start': '23:00'}}",
                "{$set: {activewindow: {start: '23:00', stop: '6:00'}}}",
                "{$set: {stopped: 'false'}}",
                "{$set: {mode: 'on'}}",
                "{$set: {_waitForDelete: 1}}")) {
            assertThat(update(settings, "balancer", wrong)).as(wrong).isEqualTo(2);
        }
        assertThat(update(settings, "autosplit", "{$set: {enabled: 1}}")).isEqualTo(2);
        assertThat(update(settings, "automerge", "{$set: {on: true}}")).isEqualTo(2);
        assertThat(update(settings, "chunkSize", "{$set: {value: 64}}")).isEqualTo(2);
        assertThat(update(settings, "ReadWriteConcernDefaults", "{$set: {defaultReadConcern: {level: 'x'}}}"))
                .isEqualTo(115);
        assertThat(code(() -> settings.updateMany(new Document(), Updates.set("value", 64))))
                .isEqualTo(2);
        assertThat(code(() -> settings.updateOne(
                        Filters.eq("_id", "chunksize"), List.of(Document.parse("{$set: {value: '$_id'}}")))))
                .isEqualTo(2);
        assertThat(code(() -> settings.insertOne(new Document("value", 64)))).isEqualTo(2);
        assertThat(code(() -> settings.findOneAndUpdate(Filters.eq("_id", "chunksize"), Updates.set("value", 0))))
                .isEqualTo(115);
        assertThat(settings.find().into(new ArrayList<>())).isEqualTo(before);
    }

    @Test
    void aWindowOfTheBalancerMayBeWrittenAsPeopleWriteTimes(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        MongoCollection<Document> settings = admin.config("settings");
        try {
            settings.updateOne(
                    Filters.eq("_id", "balancer"),
                    Updates.set("activeWindow", new Document("start", "1:00").append("stop", "2:30")),
                    new UpdateOptions().upsert(true));
            assertThat(admin.run("{balancerStatus: 1}").getString("mode")).isEqualTo("full");
            long rounds = admin.run("{balancerStatus: 1}").getLong("numBalancerRounds");
            Awaiting.await(() -> admin.run("{balancerStatus: 1}").getLong("numBalancerRounds") > rounds);
        } finally {
            settings.updateOne(Filters.eq("_id", "balancer"), Updates.unset("activeWindow"));
        }
    }

    @Test
    void onlySwitchesOfCollectionsAreWrittenAndOnlyOnOrOff(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        MongoCollection<Document> collections = admin.config("collections");
        admin.run("{shardCollection: 'byhand.switched', key: {k: 1}}");
        Document before = admin.row("byhand.switched");
        for (String wrong :
                List.of("{$set: {noBalance: 'yes'}}", "{$set: {enableAutoMerge: 0}}", "{$set: {noBalance: null}}")) {
            assertThat(update(collections, "byhand.switched", wrong)).as(wrong).isEqualTo(2);
        }
        for (String wrong : List.of(
                "{$set: {unique: true}}", "{$rename: {key: 'noBalance'}}", "{$set: {'key.k': 1, z: 1}}", "{k: 1}")) {
            Document given = Document.parse(wrong);
            assertThat(code(() -> {
                        if (wrong.startsWith("{$")) {
                            collections.updateOne(Filters.eq("_id", "byhand.switched"), given);
                        } else {
                            collections.replaceOne(Filters.eq("_id", "byhand.switched"), given);
                        }
                    }))
                    .as(wrong)
                    .isEqualTo(115);
        }
        assertThat(update(collections, "byhand.missing", "{$set: {noBalance: true}}"))
                .isEqualTo(115);
        assertThat(admin.row("byhand.switched")).isEqualTo(before);
        UpdateResult written =
                collections.updateOne(Filters.eq("_id", "byhand.switched"), Updates.set("noBalance", true));
        assertThat(written.getMatchedCount()).isEqualTo(1);
        assertThat(written.getModifiedCount()).isEqualTo(1);
        assertThat(admin.row("byhand.switched")).isEqualTo(new Document(before).append("noBalance", true));
        collections.updateMany(Filters.regex("_id", "^byhand\\.switched"), Updates.unset("noBalance"));
        before.remove("noBalance");
        assertThat(admin.row("byhand.switched")).isEqualTo(before);
    }

    @Test
    void rangesOfZonesAreCheckedAsByTheCommand(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        MongoCollection<Document> tags = admin.config("tags");
        admin.run("{shardCollection: 'byhand.things', key: {k: 1}}");
        admin.run("{addShardToZone: 'shard1', zone: 'byhand'}");
        try {
            Document insert = new Document("insert", "tags")
                    .append(
                            "documents",
                            List.of(row("{k: 1}", "{k: 5}", "byhand").append("_id", "retried")))
                    .append("txnNumber", 1L);
            try (MongoClient client = MongoClients.create(shared.cluster().connectionString());
                    ClientSession session = client.startSession()) {
                for (int attempt = 0; attempt < 2; attempt++) {
                    assertThat(client.getDatabase("config").runCommand(session, insert))
                            .containsEntry("n", 1);
                }
            }
            assertThat(refusal(tags, row("{k: 1}", "{k: 5}", "byhand"))).isEqualTo(178);
            List<Document> both = List.of(row("{k: 10}", "{k: 20}", "byhand"), row("{k: 15}", "{k: 30}", "byhand"));
            assertThat(code(() -> tags.insertMany(both))).isEqualTo(178);
            assertThat(code(() -> tags.updateOne(Filters.eq("ns", "byhand.things"), Updates.set("max.k", 0))))
                    .isEqualTo(9);
            assertThat(code(() -> tags.updateOne(Filters.eq("ns", "byhand.things"), Updates.set("zone", "byhand"))))
                    .isEqualTo(2);
            tags.updateOne(Filters.eq("ns", "byhand.things"), Updates.set("max.k", 4));
            tags.updateOne(Filters.eq("ns", "byhand.things"), Updates.set("max.k", 5));
            assertThat(refusal(tags, row("{k: 4}", "{k: 9}", "byhand"))).isEqualTo(178);
            assertThat(refusal(tags, row("{k: 6}", "{k: 9}", "nowhere"))).isEqualTo(177);
            assertThat(refusal(tags, row("{k: 9}", "{k: 6}", "byhand"))).isEqualTo(9);
            assertThat(refusal(tags, row("{z: 6}", "{z: 9}", "byhand"))).isEqualTo(61);
            assertThat(refusal(tags, new Document("ns", "byhand.things"))).isEqualTo(2);
            Document replaced = row("{k: 1}", "{k: 5}", "byhand");
            assertThat(tags.replaceOne(Filters.eq("ns", "byhand.things"), replaced)
                            .getMatchedCount())
                    .isEqualTo(1);
            assertThat(tags.countDocuments(Filters.eq("ns", "byhand.things"))).isEqualTo(1);
        } finally {
            tags.deleteMany(Filters.eq("ns", "byhand.things"));
            admin.run("{removeShardFromZone: 'shard1', zone: 'byhand'}");
        }
    }
}
