package io.ostraka.lab.file;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.NullMarked;

/**
 * Decompresses gzip data that must fill its whole input. In concatenated files, the JDK silently stops at a member
 * whose header is damaged.
 */
@NullMarked
final class CheckedGzipStream extends GZIPInputStream {
    private static final int TRAILER_BYTES = 8;

    private final CountingStream source;
    private long bufferEnd;

    CheckedGzipStream(InputStream compressed, int bufferBytes) throws IOException {
        this(new CountingStream(compressed), bufferBytes);
    }

    private CheckedGzipStream(CountingStream source, int bufferBytes) throws IOException {
        super(source, bufferBytes);
        this.source = source;
    }

    @Override
    protected void fill() throws IOException {
        super.fill();
        bufferEnd = source.position;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        int count = super.read(into, offset, length);
        if (count < 0) {
            long memberEnd = bufferEnd - inf.getRemaining() + TRAILER_BYTES;
            if (source.position > memberEnd || source.read() >= 0) {
                throw new ZipException("the gzip data is followed by damaged or unknown bytes at offset " + memberEnd);
            }
        }
        return count;
    }

    private static final class CountingStream extends FilterInputStream {
        private long position;

        CountingStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            position += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            int count = in.read(into, offset, length);
            position += Math.max(0, count);
            return count;
        }
    }
}
