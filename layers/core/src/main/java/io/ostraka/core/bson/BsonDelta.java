package io.ostraka.core.bson;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two BSON documents, as byte ranges to copy and bytes to insert. A delta is the target's size,
 * followed by steps: the number of inserted bytes, those bytes, and the offset and length of a range of the source.
 */
@NullMarked
public final class BsonDelta {
    /** A shorter match costs more to describe than to repeat. */
    private static final int MIN_COPY_BYTES = 16;

    /** How many removed fields in a row are recognized. */
    private static final int LOOKAHEAD = 8;

    private final byte[] source;
    private final byte[] target;
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** The length of the target's prefix that the steps so far produce. */
    private int covered;

    private BsonDelta(byte[] source, byte[] target) {
        this.source = source;
        this.target = target;
    }

    /** Returns the delta from one document to another, unless it is more than half the target's size. */
    public static Optional<byte[]> between(byte[] source, byte[] target) {
        BsonDelta delta = new BsonDelta(source, target);
        delta.putInt(target.length);
        delta.compare(RawDocument.of(source), RawDocument.of(target));
        if (delta.out.size() + target.length - delta.covered > target.length / 2) {
            return Optional.empty();
        }
        if (delta.covered < target.length) {
            delta.putStep(target.length, 0, 0);
        }
        return Optional.of(delta.out.toByteArray());
    }

    /** Returns the delta that leaves a document of this size unchanged. */
    public static byte[] identity(int size) {
        return ByteBuffer.allocate(4 * Integer.BYTES)
                .putInt(size)
                .putInt(0)
                .putInt(0)
                .putInt(size)
                .array();
    }

    public static byte[] apply(byte[] source, byte[] delta) {
        ByteBuffer in = ByteBuffer.wrap(delta);
        byte[] target = new byte[in.getInt()];
        ByteBuffer out = ByteBuffer.wrap(target);
        while (in.hasRemaining()) {
            int inserted = in.getInt();
            out.put(delta, in.position(), inserted);
            in.position(in.position() + inserted);
            out.put(source, in.getInt(), in.getInt());
        }
        return target;
    }

    /** Pairs fields by name to find where matches may start. Only byte comparisons decide what is copied. */
    private void compare(RawDocument from, RawDocument to) {
        if (differOnlyAtEnd(from, to)) {
            copyFrom(from.offset() + Integer.BYTES, to.offset() + Integer.BYTES);
            return;
        }
        RawCursor old = from.cursor();
        Deque<Element> ahead = new ArrayDeque<>();
        boolean more = true;
        for (RawCursor field = to.cursor(); covered < to.offset() + to.size() && field.next(); ) {
            while (more && ahead.size() < LOOKAHEAD) {
                more = old.next();
                if (more) {
                    ahead.add(Element.of(old));
                }
            }
            Element now = Element.of(field);
            Element before = take(ahead, now);
            if (before != null && covered < now.end()) {
                copyFrom(before.name(), now.name());
                if (before.nested() && now.nested()) {
                    compare(RawDocument.at(source, before.value()), RawDocument.at(target, now.value()));
                } else {
                    // A string that was appended to starts with another length.
                    copyFrom(before.value() + Integer.BYTES, now.value() + Integer.BYTES);
                }
            }
        }
    }

    /** Whether elements were only appended or removed from the end, so that none has to be paired. */
    private boolean differOnlyAtEnd(RawDocument from, RawDocument to) {
        int end = Math.min(from.size(), to.size()) - 1;
        return Arrays.equals(
                source,
                from.offset() + Integer.BYTES,
                from.offset() + end,
                target,
                to.offset() + Integer.BYTES,
                to.offset() + end);
    }

    /** The offsets of an element's parts. */
    private record Element(int name, int value, int end, boolean nested) {
        static Element of(RawCursor at) {
            return new Element(
                    at.nameOffset(),
                    at.valueOffset(),
                    at.valueOffset() + at.valueSize(),
                    at.isDocument() || at.isArray());
        }
    }

    /** Removes the fields up to the one with the same name, if there is one. */
    private @Nullable Element take(Deque<Element> ahead, Element wanted) {
        Element found = null;
        for (Element candidate : ahead) {
            if (Arrays.equals(source, candidate.name(), candidate.value(), target, wanted.name(), wanted.value())) {
                found = candidate;
                break;
            }
        }
        while (found != null && !ahead.isEmpty() && ahead.getFirst().name() <= found.name()) {
            ahead.removeFirst();
        }
        return found;
    }

    private void copyFrom(int sourceAt, int targetAt) {
        int skipped = Math.max(0, covered - targetAt);
        int from = sourceAt + skipped;
        int to = targetAt + skipped;
        if (from < source.length && to < target.length) {
            int mismatch = Arrays.mismatch(source, from, source.length, target, to, target.length);
            int length = mismatch < 0 ? target.length - to : mismatch;
            if (length >= MIN_COPY_BYTES) {
                putStep(to, from, length);
            }
        }
    }

    private void putStep(int targetAt, int sourceAt, int length) {
        putInt(targetAt - covered);
        out.write(target, covered, targetAt - covered);
        putInt(sourceAt);
        putInt(length);
        covered = targetAt + length;
    }

    private void putInt(int value) {
        out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
    }
}
