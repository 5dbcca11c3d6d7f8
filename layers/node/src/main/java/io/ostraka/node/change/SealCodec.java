package io.ostraka.node.change;

import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Seal;
import io.ostraka.storage.column.Block;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Encodes a {@link Change.SealRows} within a proposal. */
@NullMarked
final class SealCodec {
    private SealCodec() {}

    static void write(ProposalSink sink, Change.SealRows change) {
        sink.number(change.collection());
        sink.number(change.seal().store().ident());
        sink.number(change.seal().segments().size());
        for (Seal.Segment segment : change.seal().segments()) {
            sink.bytes(segment.from());
            sink.bytes(segment.to());
            sink.number(segment.removed().size());
            segment.removed().forEach(sink::bytes);
            sink.number(segment.added().size());
            for (Block block : segment.added()) {
                sink.bytes(block.lastKey());
                sink.bytes(block.encoded());
            }
        }
    }

    static Change.SealRows read(ProposalSource source) {
        int collection = (int) source.number();
        int ident = (int) source.number();
        List<Seal.Segment> segments = list(
                source,
                () -> new Seal.Segment(
                        source.bytes(),
                        source.bytes(),
                        list(source, source::bytes),
                        list(source, () -> Block.open(source.bytes(), source.bytes()))));
        return new Change.SealRows(
                collection,
                new Seal(new IndexStore(ident, ident == collection ? Family.RECORDS : Family.INDEX), segments));
    }

    private static <T> List<T> list(ProposalSource source, Supplier<T> element) {
        List<T> all = new ArrayList<>();
        for (long left = source.number(); left > 0; left--) {
            all.add(element.get());
        }
        return all;
    }
}
