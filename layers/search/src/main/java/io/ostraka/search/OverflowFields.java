package io.ostraka.search;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import org.apache.lucene.index.BaseTermsEnum;
import org.apache.lucene.index.FilterLeafReader;
import org.apache.lucene.index.ImpactsEnum;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.BytesRefBuilder;
import org.apache.lucene.util.StringHelper;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Two Lucene fields hold the words and the exact values of all paths beyond the limit of {@link DynamicFields}, each term after a
 * hash of its path. This reader shows them as the paths' own fields, so that queries match the same documents. The paths share only
 * the lengths and document counts of BM25, and have no doc values.
 */
@NullMarked
class OverflowFields extends FilterLeafReader {
    static final String TEXT = "overflowText";
    static final String VALUES = "overflowValues";

    private final DynamicFields dynamic;

    OverflowFields(LeafReader segment, DynamicFields dynamic) {
        super(segment);
        this.dynamic = dynamic;
    }

    /** Returns the start of a path's terms. */
    static String prefix(String path) {
        return UUID.nameUUIDFromBytes(path.getBytes(StandardCharsets.UTF_8)).toString();
    }

    static BytesRef prefixed(BytesRef prefix, BytesRef term) {
        BytesRefBuilder whole = new BytesRefBuilder();
        whole.append(prefix);
        whole.append(term);
        return whole.get();
    }

    private boolean overflows(String field, String kind) {
        return field.startsWith(kind) && dynamic.overflows(field.substring(kind.length()));
    }

    @Override
    public @Nullable Terms terms(String field) throws IOException {
        boolean text = overflows(field, IndexFields.TEXT);
        if (!text && !overflows(field, IndexFields.VALUE)) {
            return super.terms(field);
        }
        Terms shared = super.terms(text ? TEXT : VALUES);
        BytesRef prefix = new BytesRef(prefix(field.substring(field.indexOf(':') + 1)));
        return shared == null || new PathTermsEnum(shared.iterator(), prefix).next() == null
                ? null
                : new FilterTerms(shared) {
                    @Override
                    public TermsEnum iterator() throws IOException {
                        return new PathTermsEnum(in.iterator(), prefix);
                    }

                    @Override
                    public long size() {
                        return -1;
                    }
                };
    }

    @Override
    public @Nullable NumericDocValues getNormValues(String field) throws IOException {
        return super.getNormValues(overflows(field, IndexFields.TEXT) ? TEXT : field);
    }

    @Override
    public @Nullable CacheHelper getCoreCacheHelper() {
        return null;
    }

    @Override
    public @Nullable CacheHelper getReaderCacheHelper() {
        return null;
    }

    /** The terms with a prefix, without it. */
    private static final class PathTermsEnum extends BaseTermsEnum {
        private final TermsEnum shared;
        private final BytesRef prefix;
        private boolean positioned;

        PathTermsEnum(TermsEnum shared, BytesRef prefix) {
            this.shared = shared;
            this.prefix = prefix;
        }

        @Override
        public SeekStatus seekCeil(BytesRef term) throws IOException {
            positioned = true;
            SeekStatus status = shared.seekCeil(prefixed(prefix, term));
            return status == SeekStatus.END || StringHelper.startsWith(shared.term(), prefix) ? status : SeekStatus.END;
        }

        @Override
        public @Nullable BytesRef next() throws IOException {
            if (!positioned) {
                return seekCeil(new BytesRef()) == SeekStatus.END ? null : term();
            }
            return shared.next() == null || !StringHelper.startsWith(shared.term(), prefix) ? null : term();
        }

        @Override
        public BytesRef term() throws IOException {
            BytesRef whole = shared.term();
            return new BytesRef(
                    Arrays.copyOfRange(whole.bytes, whole.offset + prefix.length, whole.offset + whole.length));
        }

        @Override
        public int docFreq() throws IOException {
            return shared.docFreq();
        }

        @Override
        public long totalTermFreq() throws IOException {
            return shared.totalTermFreq();
        }

        @Override
        public PostingsEnum postings(@Nullable PostingsEnum reuse, int flags) throws IOException {
            return shared.postings(reuse, flags);
        }

        @Override
        public ImpactsEnum impacts(int flags) throws IOException {
            return shared.impacts(flags);
        }

        @Override
        public void seekExact(long ordinal) {
            throw new UnsupportedOperationException("Terms have no ordinals");
        }

        @Override
        public long ord() {
            throw new UnsupportedOperationException("Terms have no ordinals");
        }
    }
}
