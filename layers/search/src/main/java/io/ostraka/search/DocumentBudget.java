package io.ostraka.search;

import java.io.Serial;
import java.util.BitSet;
import org.apache.lucene.analysis.FilteringTokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.tokenattributes.TermToBytesRefAttribute;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.StringHelper;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the heap that indexing one document takes, because Lucene cannot flush in the middle of one. The estimate depends only on
 * the document and the definition, so all members leave out the same documents. Single-use.
 */
@NullMarked
final class DocumentBudget {
    /** The document is too large to index. */
    static final class ExceededException extends RuntimeException {
        @Serial
        private static final long serialVersionUID = 1;
    }

    static final long MAX_BYTES = 48 << 20;

    private static final int FIELD_BYTES = 160;
    private static final int WORD_BYTES = 64;
    private static final int POSITION_BYTES = 2;
    private static final int HASH_MASK = (1 << 23) - 1;

    /** A repeated word takes little heap, but its length costs time. */
    private static final int REPEAT_DIVISOR = 16;

    /** Below this, every word counts as new, which spares small documents the set of hashes. */
    private static final long SMALL_BYTES = 2 << 20;

    private final BitSet wordHashes = new BitSet();
    private long used;

    /** Charges a field whose term or path has a length. Lucene holds a second copy of a term. */
    void chargeField(int length) {
        charge(FIELD_BYTES + 2L * length);
    }

    /** Returns a stream that charges its words, each together with its path. */
    TokenStream charging(TokenStream words, String path) {
        int seed = path.hashCode();
        return new FilteringTokenFilter(words) {
            private final TermToBytesRefAttribute term = getAttribute(TermToBytesRefAttribute.class);

            @Override
            protected boolean accept() {
                BytesRef word = term.getBytesRef();
                long length = (long) path.length() + word.length;
                charge(
                        used < SMALL_BYTES || isNew(word, seed)
                                ? WORD_BYTES + length
                                : POSITION_BYTES + length / REPEAT_DIVISOR);
                return true;
            }
        };
    }

    private boolean isNew(BytesRef word, int seed) {
        int hash = StringHelper.murmurhash3_x86_32(word, seed) & HASH_MASK;
        boolean seen = wordHashes.get(hash);
        wordHashes.set(hash);
        return !seen;
    }

    private void charge(long bytes) {
        used += bytes;
        if (used > MAX_BYTES) {
            throw new ExceededException();
        }
    }
}
