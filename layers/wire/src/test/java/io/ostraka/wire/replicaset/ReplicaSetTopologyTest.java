package io.ostraka.wire.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.replicaset.ReadPreference.Mode;
import io.ostraka.wire.replicaset.ReplicaSetTopology.MemberState;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReplicaSetTopologyTest {
    private final ReplicaSetTopology topology = new ReplicaSetTopology(
            List.of(secondary("a1", "a", 1), secondary("b1", "b", 2), secondary("b2", "b", 3)), 0);

    private static BsonDocument tag(String locality) {
        return new BsonDocument(ReadRouting.LOCALITY_TAG, new BsonString(locality));
    }

    private static MemberState secondary(String host, String locality, long pingMillis) {
        return new MemberState(host, /* primary= */ false, tag(locality), 0, 0, pingMillis);
    }

    private List<String> candidates(Mode mode, List<BsonDocument> tags, String locality, int turn) {
        ReadRouting routing = new ReadRouting();
        routing.setLocality(locality);
        return topology.candidates(
                new ReadPreference(mode, tags, -1, /* hedge= */ false, RawDocument.EMPTY), routing, turn);
    }

    @Test
    void nearestRotatesInTheOwnLocalityAndFallsBackToOthers() {
        assertThat(candidates(Mode.NEAREST, List.of(), "b", 0)).containsExactly("b1", "b2", "a1");
        assertThat(candidates(Mode.NEAREST, List.of(), "b", 1)).containsExactly("b2", "b1", "a1");
        assertThat(candidates(Mode.NEAREST, List.of(), "c", 0)).containsExactly("a1", "b1", "b2");
    }

    @Test
    void tagsAndOtherModesIgnoreTheOwnLocality() {
        assertThat(candidates(Mode.NEAREST, List.of(tag("a")), "b", 0)).containsExactly("a1");
        assertThat(candidates(Mode.SECONDARY, List.of(), "b", 0)).containsExactly("a1", "b1", "b2");
    }
}
