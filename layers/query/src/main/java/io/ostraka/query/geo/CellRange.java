package io.ostraka.query.geo;

/** Keys of cells from one to another, both included, as signed numbers. */
public record CellRange(long first, long last) {
    /** The heap for one range and the interval that a plan derives from it. */
    static final long HEAP_BYTES = 200;
}
