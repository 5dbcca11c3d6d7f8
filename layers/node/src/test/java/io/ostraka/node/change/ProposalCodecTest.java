package io.ostraka.node.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.WriteId;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

class ProposalCodecTest {
    private static RawDocument document(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }

    @Test
    void everyChangeReadsBack() {
        CollectionEntry entry = CollectionEntry.fresh(
                3,
                4,
                new Namespace("a", "b.c"),
                new UUID(5, 6),
                BsonDocument.parse("{capped: true, size: 4096, max: 10}"));
        OplogRow.Header header = new OplogRow.Header(
                OplogRow.Kind.INSERT,
                new Namespace("a", "b.c"),
                Optional.of(new UUID(5, 6)),
                Optional.of(RecordId.of(1L << 40)),
                Optional.of(document("{_id: 1}")),
                Optional.of(new OplogRow.Statement(document("{id: 1}"), 7, 2)),
                Optional.of(new WriteId(new BsonTimestamp(3, 4), -5)),
                Optional.of(document("{s: ['a.b'], r: []}")),
                true,
                true,
                Optional.empty(),
                1234567890123L);
        KeyString key = KeyString.of(new BsonInt64(300));
        Proposal proposal = new Proposal(
                -5L,
                List.of(
                        new Change.OfCatalog(new CatalogChange.Create(entry)),
                        new Change.PutRecord(3, RecordId.of(1L << 40), document("{_id: 1, x: 'y'}")),
                        new Change.PutEntry(4, key, RecordId.of(7), false),
                        new Change.PutEntry(4, key, RecordId.of(7), true),
                        new Change.DeleteEntry(4, key, RecordId.of(7), false),
                        new Change.DeleteEntry(4, key, RecordId.of(7), true),
                        new Change.EventStep(300),
                        new Change.SeparateEntries(300),
                        new Change.DeleteRecord(3, RecordId.of(9)),
                        new Change.Purge(3, 7L << 32, true),
                        new Change.Count(
                                3, new DocumentSum(-1, 2, Long.MIN_VALUE), new DocumentSum(Long.MAX_VALUE, 0, -7)),
                        new Change.Row(header.toRaw(), 1, Optional.of(document("{old: true}"))),
                        new Change.DocumentRow(
                                document("{op: 'u'}"),
                                RecordId.of(3),
                                -1,
                                document("{_id: 1}"),
                                Optional.of(document("{s: []}")),
                                1,
                                Optional.of(document("{old: 1}"))),
                        new Change.DocumentRow(
                                document("{op: 'u'}"),
                                RecordId.of(4),
                                7,
                                document("{_id: 2}"),
                                Optional.empty(),
                                1,
                                Optional.empty()),
                        new Change.DocumentRow(
                                document("{op: 'd'}"),
                                RecordId.of(5),
                                8,
                                document("{_id: 3}"),
                                Optional.empty(),
                                -1,
                                Optional.empty()),
                        new Change.TruncateOplog(77)));
        Proposal read = ProposalCodec.decode(ProposalCodec.encode(proposal));
        assertThat(read).isEqualTo(proposal);
        assertThat(((Change.PutEntry) read.changes().get(2)).key().typeBits()).isEqualTo(key.typeBits());
    }

    @Test
    void anotherVersionIsRefused() {
        byte[] bytes = ProposalCodec.encode(Proposal.noOp(1));
        bytes[0] = 2;
        assertThatThrownBy(() -> ProposalCodec.decode(bytes)).hasMessageContaining("version 2");
    }
}
