package io.ostraka.storage.column;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import io.ostraka.core.check.Check;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.NullMarked;

/** Compresses the parts of a block. Contexts are pooled, because creating one takes longer than decoding a column. */
@NullMarked
final class Zstandard {
    private static final int MIN_BYTES = 96;
    private static final Queue<ZstdCompressCtx> COMPRESSORS = new ArrayBlockingQueue<>(2);
    private static final Queue<ZstdDecompressCtx> DECOMPRESSORS = new ArrayBlockingQueue<>(16);

    private Zstandard() {}

    /** Writes bytes, compressed if that saves a tenth. */
    static void write(Output out, byte[] plain) {
        byte[] packed = plain.length < MIN_BYTES ? plain : compress(plain);
        out.number(plain.length);
        out.sized(packed.length < 0.9 * plain.length ? packed : plain);
    }

    private static byte[] compress(byte[] plain) {
        ZstdCompressCtx context = Objects.requireNonNullElseGet(COMPRESSORS.poll(), ZstdCompressCtx::new);
        try {
            return context.compress(plain);
        } finally {
            if (!COMPRESSORS.offer(context)) {
                context.close();
            }
        }
    }

    static Input read(Input in) {
        int size = in.count();
        int stored = in.count();
        int offset = in.skip(stored);
        if (stored == size) {
            return new Input(in.bytes, offset);
        }
        byte[] plain = new byte[size];
        ZstdDecompressCtx context = Objects.requireNonNullElseGet(DECOMPRESSORS.poll(), ZstdDecompressCtx::new);
        try {
            Check.that(
                    context.decompressByteArray(plain, 0, size, in.bytes, offset, stored) == size,
                    "a column has its recorded size");
            return new Input(plain, 0);
        } finally {
            if (!DECOMPRESSORS.offer(context)) {
                context.close();
            }
        }
    }
}
