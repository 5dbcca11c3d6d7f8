package io.ostraka.command.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class BulkWriteRunsTest {
    private final BulkWriteRequest request =
            BulkWriteRequest.parse(new Fields("bulkWrite", "admin", RawDocument.of(BsonDocument.parse("""
            {bulkWrite: 1, errorsOnly: true, nsInfo: [{ns: 'd.a'}, {ns: 'd.b'}], ops: [
              {insert: 0, document: {}}, {insert: 0, document: {}}, {insert: 1, document: {}}, {insert: 0, document: {}},
              {delete: 1, filter: {}}, {insert: 1, document: {}}]}""")), Map.of()));

    @Test
    void unorderedOperationsAreGroupedAcrossThoseOfOtherCollections() {
        assertThat(request.runs(false))
                .map(BulkWriteRequest.Run::indexes)
                .containsExactly(List.of(0, 1, 3), List.of(2), List.of(4), List.of(5));
    }

    @Test
    void orderedOperationsAreGroupedOnlyWithTheirNeighbors() {
        assertThat(request.runs(true))
                .map(BulkWriteRequest.Run::indexes)
                .containsExactly(List.of(0, 1), List.of(2), List.of(3), List.of(4), List.of(5));
    }
}
