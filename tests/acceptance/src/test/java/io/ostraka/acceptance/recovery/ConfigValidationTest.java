package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.WriteConcern;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mistakes in a replica set configuration. */
class ConfigValidationTest {
    @Test
    @Tag("long")
    void mistakesAreRejectedOrWarnedOf(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
            for (String member : List.of(
                    "{host: '127.0.0.1:1x'}",
                    "{host: '127.0.0.1:65536'}",
                    "{horizons: {a: 'a.test:'}}",
                    "{horizons: {a: 'a.test:0'}}",
                    "{horizons: {a: 'a.test:1:1'}}",
                    "{horizons: {a: ' a.test:1'}}",
                    "{horizons: {a: 'a.test,b.test'}}",
                    "{horizons: {a: 'tcp://a.test:1'}}",
                    "{horizons: 'a.test:1'}",
                    "{tags: [{site: 'a'}]}",
                    "{hidden: 'true'}")) {
                assertThatThrownBy(() -> force(node, member, "{}"), member)
                        .hasMessageContaining("InvalidReplicaSetConfig");
            }
            for (String settings : List.of("[]", "{catchUpTimeoutMillis: '1'}", "{getLastErrorModes: 1}")) {
                assertThatThrownBy(() -> force(node, "{}", settings), settings)
                        .hasMessageContaining("InvalidReplicaSetConfig");
            }
            assertThat(node.admin().run("{hello: 1}")).containsEntry("setVersion", 1);
            for (String settings :
                    List.of("{getLastErrorModes: {m: {site: '2'}}}", "{getLastErrorModes: {m: {site: 0}}}")) {
                assertThat(force(node, "{}", settings)).as(settings).containsKey("warnings");
                Document stored = node.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
                node.admin()
                        .run(new Document(
                                "replSetReconfig", stored.append("version", stored.getInteger("version") + 1)));
            }
            var tagged = ReplicaSets.data(node.client()).withWriteConcern(new WriteConcern("m"));
            force(node, "{}", "{getLastErrorModes: null}");
            assertThatThrownBy(() -> tagged.insertOne(new Document())).hasMessageContaining("No write concern mode");
            force(node, "{}", "{getLastErrorModes: {m: {site: '2'}}}");
            assertThatThrownBy(() -> tagged.insertOne(new Document())).hasMessageContaining("must be numbers");

            assertThat(force(node, "{horizons: {a: 'a_1.test'}, tags: null, hidden: 0}", "null"))
                    .doesNotContainKey("warnings");
            assertThat(force(node, "{horizons: {a: 'a.test:1', b: 'a.test:2', c: '127.0.0.2:1', d: '[::1]'}}", "{}")
                            .getList("warnings", String.class))
                    .hasSize(3)
                    .noneMatch(warning -> warning.contains("'a'"));
        }
    }

    @Test
    @Tag("long")
    void settingsThatCannotTakeEffectWarn(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
            String modes =
                    "{getLastErrorModes: {valid: {site: 1}, few: {site: 2}, typo: {stie: 1}, majority: {site: 1}}}";
            assertThat(force(node, "{tags: {site: 'a'}}", modes).getList("warnings", String.class))
                    .hasSize(3)
                    .noneMatch(warning -> warning.contains("valid"));
            assertThat(force(node, "{}", "{}, configsvr: true, writeConcernMajorityJournalDefault: false")
                            .getList("warnings", String.class))
                    .hasSize(2);
            assertThat(force(node, "{}", "{}, configsvr: false, writeConcernMajorityJournalDefault: 1"))
                    .doesNotContainKey("warnings");
        }
    }

    @Test
    void aSeedWithoutAPortHasTheDefaultOne() {
        assertThat(ReplicaSetClient.hostsOf("rs/a,b:1,[::1],[::1]:2"))
                .containsExactly("a:27017", "b:1", "[::1]:27017", "[::1]:2");
    }

    private static Document force(Node node, String member, String settings) {
        Document config = ReplicaSets.config(1, node.address());
        config.getList("members", Document.class).getFirst().putAll(Document.parse(member));
        config.putAll(Document.parse("{settings: " + settings + "}"));
        return node.admin().run(new Document("replSetReconfig", config).append("force", true));
    }
}
