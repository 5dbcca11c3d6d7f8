package io.ostraka.node.command.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.VirtualCollection;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.Collections;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

class DocumentComplianceTest {
    @Test
    void aValidatorThatOnlyEarlierReleasesAcceptIsApplied() {
        BsonDocument options =
                BsonDocument.parse("{validator: {$jsonSchema: {properties: {a: {encrypt: {}, bsonType: 'binData'}}}}}");
        DocumentCompliance compliance = new DocumentCompliance(
                new VirtualCollection(1, new Namespace("d", "c"), options),
                new RunContext(0, new BsonTimestamp(), () -> {}, new Random(1), QueryLimits.DEFAULT),
                false);

        compliance.accept(RawDocument.of(BsonDocument.parse("{a: 'plain'}")));
        compliance.accept(RawDocument.EMPTY);

        assertThat(compliance.count()).isEqualTo(1);
    }

    @Test
    void aMemoryShortageIsNotReportedAsAnInvalidDocument() {
        BsonDocument options = BsonDocument.parse("{validator: {$expr: {$gt: [{$reverseArray: '$a'}, 0]}}}");
        DocumentCompliance compliance = new DocumentCompliance(
                new VirtualCollection(1, new Namespace("d", "c"), options),
                new RunContext(0, new BsonTimestamp(), () -> {}, new Random(1), QueryLimits.DEFAULT),
                false);
        RawDocument document =
                RawDocument.of(new BsonDocument("a", new BsonArray(Collections.nCopies(20_000, new BsonInt32(1)))));
        CommandException overload = MemoryAccount.overloaded(MemoryUse.DECODED, 1);

        assertThatThrownBy(() -> Decoding.guarded(
                        _ -> {
                            throw overload;
                        },
                        () -> {
                            compliance.accept(document);
                            return true;
                        }))
                .isSameAs(overload);
    }
}
