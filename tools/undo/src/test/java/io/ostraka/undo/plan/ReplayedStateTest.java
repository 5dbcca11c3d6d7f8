package io.ostraka.undo.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.LoggedWrite;
import io.ostraka.undo.source.State;
import io.ostraka.undo.source.StateReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplayedStateTest {
    private static final int ORIGINAL = 1;
    private static final int INTERIM = 2;

    @TempDir
    Path directory;

    private final List<LoggedWrite> writes = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /** A sharded collection with two documents. */
    private static final class TwoDocuments implements State, StateReader {
        @Override
        public <T> T read(Function<StateReader, T> work) {
            return work.apply(this);
        }

        @Override
        public Stream<RawDocument> read(String namespace, RawDocument filter) {
            return Stream.of(raw("{_id: 1, t: 1, old: true}"), raw("{_id: 2, t: 1, old: true}"));
        }

        @Override
        public List<CollectionInfo> collections() {
            return List.of(CollectionInfo.of(
                    BsonDocument.parse("{ns: 'd.c', uuid: " + ORIGINAL + ", options: {}, sharding: {key: {t: 1}}}")));
        }

        @Override
        public BsonDocument uuids(String database) {
            return new BsonDocument();
        }

        @Override
        public boolean isInOtherDatabase(BsonBinary uuid, String database) {
            return false;
        }
    }

    private static RawDocument raw(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }

    private void write(int uuid, String key, String document) {
        writes.add(new LoggedWrite(
                raw("{uuid: " + uuid + ", time: Timestamp(1, " + writes.size() + "), step: 0, number: 0, documentKey: "
                        + key + (document == null ? "}" : ", document: " + document + "}"))));
    }

    private List<RawDocument> replay() {
        List<RawDocument> documents = new ArrayList<>();
        try (ReplayedState state = new ReplayedState(
                new TwoDocuments(), (_, sink) -> writes.reversed().forEach(sink), directory, warnings::add)) {
            state.read(reader -> reader.read("d.c", RawDocument.EMPTY)).forEach(documents::add);
        }
        return documents;
    }

    @Test
    void theLastWriteOfEachDocumentCounts() {
        write(ORIGINAL, "{t: 1, _id: 1}", "{_id: 1, t: 2}");
        write(ORIGINAL, "{t: 1, _id: 2}", "{_id: 2, t: 1}");
        write(ORIGINAL, "{t: 1, _id: 2}", null);
        assertThat(replay()).containsExactly(raw("{_id: 1, t: 2}"));
    }

    @Test
    void anInterimCollectionAddsOnlyTheDocumentsThatTheOriginalLacks() {
        write(INTERIM, "{_id: 1}", "{_id: 1, t: 1}");
        write(INTERIM, "{_id: 3}", "{_id: 3, t: 1}");
        write(INTERIM, "{_id: 4}", "{_id: 4, t: 1}");
        write(INTERIM, "{_id: 4}", null);

        assertThat(replay())
                .containsExactly(
                        raw("{_id: 1, t: 1, old: true}"), raw("{_id: 2, t: 1, old: true}"), raw("{_id: 3, t: 1}"));
        assertThat(warnings).singleElement().asString().contains("{\"_id\": 1}");
    }
}
