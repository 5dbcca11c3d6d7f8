package io.ostraka.core.memory;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where a query puts what memory does not hold: runs of rows that are written once and read once, and rows that are read in
 * any order. Members and routers bring it. Safe for many threads.
 */
@NullMarked
public interface SpillSpace {
    /** There is none: what does not fit into memory ends with 292. */
    SpillSpace NONE = new SpillSpace() {
        @Override
        public boolean isThere() {
            return false;
        }

        @Override
        public Writer begin() {
            throw new IllegalStateException("nothing is spilled where there is no space for it");
        }

        @Override
        public Rows rows() {
            throw new IllegalStateException("nothing is spilled where there is no space for it");
        }
    };

    /** Whether anything can be spilled. */
    default boolean isThere() {
        return true;
    }

    /** Returns how many more bytes are known to fit, for work that can choose its size. */
    default long availableBytes() {
        return 0;
    }

    /**
     * Begins a run.
     *
     * @throws io.ostraka.core.error.CommandException 14031 OutOfDiskSpace where the space is used up; of a writer's rows too
     */
    Writer begin();

    /** Begins rows that are read in any order. */
    Rows rows();

    /** Rows that are read in any order, as often as one likes, also while more are added. One thread. */
    interface Rows extends AutoCloseable {
        /**
         * Adds a row, which is copied.
         *
         * @return where it is, for {@link #get}
         */
        long add(byte[] row);

        byte[] get(long place);

        /** Gives their space back. */
        @Override
        void close();
    }

    /** Takes the rows of a run. One thread. */
    interface Writer extends AutoCloseable {
        /** Adds a row, which is copied. */
        void add(byte[] row);

        /** Ends the run, for reading. */
        Run end();

        /** Gives the run up, unless it was ended. */
        @Override
        void close();
    }

    /** A run that is read. One thread at a time. */
    interface Run extends AutoCloseable {
        /** The next row, or null at the end. */
        byte @Nullable [] next();

        /** Gives its space back. */
        @Override
        void close();
    }
}
