package io.ostraka.query.execute;

import io.ostraka.core.memory.SpillSpace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A space for runs in memory, that counts them. */
public final class MemorySpill implements SpillSpace {

    private int begun;
    private int open;

    /** Runs begun so far. */
    public int begun() {
        return begun;
    }

    /** Runs that take space now. */
    public int open() {
        return open;
    }

    @Override
    public Rows rows() {
        begun++;
        open++;
        List<byte[]> rows = new ArrayList<>();
        return new Rows() {
            @Override
            public long add(byte[] row) {
                rows.add(row.clone());
                return rows.size() - 1L;
            }

            @Override
            public byte[] get(long place) {
                return rows.get((int) place);
            }

            @Override
            public void close() {
                open--;
            }
        };
    }

    @Override
    public Writer begin() {
        begun++;
        open++;
        Deque<byte[]> rows = new ArrayDeque<>();
        return new Writer() {
            private boolean ended;

            @Override
            public void add(byte[] row) {
                rows.add(row.clone());
            }

            @Override
            public Run end() {
                ended = true;
                return new Run() {
                    @Override
                    public byte[] next() {
                        return rows.poll();
                    }

                    @Override
                    public void close() {
                        open--;
                    }
                };
            }

            @Override
            public void close() {
                if (!ended) {
                    ended = true;
                    open--;
                }
            }
        };
    }
}
