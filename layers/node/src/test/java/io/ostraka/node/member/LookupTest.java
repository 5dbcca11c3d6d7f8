package io.ostraka.node.member;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.plan.FindQuery;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A look-up by {@code _id} finds what its snapshot has, whatever was found before and since. */
class LookupTest {
    private static final List<String> IDS = List.of(
            "1", "1.5", "0.0", "'a'", "'A'", "null", "{a: 1, b: 2}", "{b: 2, a: 1}", "{$numberDecimal: 'NaN'}", "true");
    /** Others that are equal to the first ones. */
    private static final List<String> EQUAL =
            List.of("{$numberDecimal: '1.0'}", "{$numberDecimal: '1.50'}", "{$numberLong: '0'}");

    private record Moment(Snapshot snapshot, Map<Integer, RawDocument> documents) {}

    @Test
    void everyViewHasItsOwnAnswers(@TempDir Path folder) {
        Random random = new Random(11);
        Map<Integer, RawDocument> now = new TreeMap<>();
        Deque<Moment> moments = new ArrayDeque<>();
        try (TestMember test = new TestMember(folder.resolve("data"))) {
            for (int i = 0; i < 300; i++) {
                int id = random.nextInt(IDS.size());
                if (now.remove(id) == null) {
                    String document = "{_id: " + IDS.get(id) + ", n: " + i + "}";
                    assertThat(test.insert(USERS, document).inserted()).isEqualTo(1);
                    now.put(id, TestMember.document(document));
                } else {
                    Operation operation = test.operation();
                    FindQuery query =
                            FindQuery.of(FilterParser.parse(TestMember.document("{_id: " + IDS.get(id) + "}")));
                    Selection selection = Selection.of(query, test.member().context(operation::checkAlive));
                    var unused = test.member()
                            .editor()
                            .one(USERS, selection, _ -> Optional.empty(), Optional.empty(), operation);
                }
                moments.add(new Moment(test.member().snapshot(), new TreeMap<>(now)));
                moments.forEach(LookupTest::check);
                if (moments.size() > 5) {
                    moments.remove().snapshot.close();
                }
            }
            moments.forEach(moment -> moment.snapshot.close());
        }
    }

    private static void check(Moment moment) {
        for (int id = 0; id < IDS.size(); id++) {
            assertThat(find(moment.snapshot, IDS.get(id))).isEqualTo(Optional.ofNullable(moment.documents.get(id)));
        }
        for (int id = 0; id < EQUAL.size(); id++) {
            assertThat(find(moment.snapshot, EQUAL.get(id))).isEqualTo(Optional.ofNullable(moment.documents.get(id)));
        }
    }

    private static Optional<RawDocument> find(Snapshot snapshot, String id) {
        KeyString key = KeyString.of(BsonDocument.parse("{_id: " + id + "}").get("_id"));
        return Lookup.byId(snapshot, snapshot.catalog().get(USERS), key).map(StoredRecord::document);
    }
}
