package io.ostraka.script;

import org.jspecify.annotations.NullMarked;
import run.endive.runtime.ByteArrayMemory;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.types.DataSegment;
import run.endive.wasm.types.MemoryLimits;

/**
 * The interpreter's memory, which calls its host before it grows and after every few thousand reads. Every loop of the interpreter
 * reads memory, so the host can end any script by throwing, and no thread is ever interrupted. Not thread-safe.
 */
@NullMarked
@SuppressWarnings("removal") // The interface still requires the methods of shared memories.
final class MeteredMemory implements Memory {
    static final int MAX_BYTES = 128 << 20;

    /** A check costs as much as several hundred reads, because of {@link StackHeadroom}. */
    private static final int READS_PER_CHECK = 8_192;

    /** Copying or filling 64 bytes counts as one read. */
    private static final int BULK_SHIFT = 6;

    private final ByteArrayMemory memory;
    private final Interpreter.Host host;
    private int readsLeft = READS_PER_CHECK;

    MeteredMemory(int pages, Interpreter.Host host) {
        this.host = host;
        host.reserve((long) pages * PAGE_SIZE);
        memory = new ByteArrayMemory(new MemoryLimits(pages, MAX_BYTES / PAGE_SIZE));
    }

    private void count(int reads) {
        readsLeft -= reads;
        if (readsLeft < 0) {
            check();
        }
    }

    private void check() {
        readsLeft = READS_PER_CHECK;
        StackHeadroom.require();
        host.check();
    }

    @Override
    public int grow(int pages) {
        StackHeadroom.require();
        host.reserve((memory.pages() + Integer.toUnsignedLong(pages)) * PAGE_SIZE);
        return memory.grow(pages);
    }

    @Override
    public int pages() {
        return memory.pages();
    }

    @Override
    public int initialPages() {
        return memory.initialPages();
    }

    @Override
    public int maximumPages() {
        return memory.maximumPages();
    }

    @Override
    public boolean shared() {
        return memory.shared();
    }

    @Override
    public Object lock(int address) {
        throw new UnsupportedOperationException("The memory is not shared");
    }

    @Override
    public int waitOn(int address, int expected, long timeout) {
        throw new UnsupportedOperationException("The memory is not shared");
    }

    @Override
    public int waitOn(int address, long expected, long timeout) {
        throw new UnsupportedOperationException("The memory is not shared");
    }

    @Override
    public int notify(int address, int threads) {
        throw new UnsupportedOperationException("The memory is not shared");
    }

    @Override
    public void initialize(Instance instance, DataSegment[] segments) {
        memory.initialize(instance, segments);
    }

    @Override
    public void initPassiveSegment(int segment, int address, int offset, int size) {
        memory.initPassiveSegment(segment, address, offset, size);
    }

    @Override
    public void drop(int segment) {
        memory.drop(segment);
    }

    @Override
    public void zero() {
        memory.zero();
    }

    @Override
    public byte read(int address) {
        count(1);
        return memory.read(address);
    }

    @Override
    public short readShort(int address) {
        count(1);
        return memory.readShort(address);
    }

    @Override
    public long readU16(int address) {
        count(1);
        return memory.readU16(address);
    }

    @Override
    public int readInt(int address) {
        count(1);
        return memory.readInt(address);
    }

    @Override
    public long readLong(int address) {
        count(1);
        return memory.readLong(address);
    }

    @Override
    public long readF32(int address) {
        count(1);
        return memory.readF32(address);
    }

    @Override
    public float readFloat(int address) {
        count(1);
        return memory.readFloat(address);
    }

    @Override
    public long readF64(int address) {
        count(1);
        return memory.readF64(address);
    }

    @Override
    public double readDouble(int address) {
        count(1);
        return memory.readDouble(address);
    }

    @Override
    public byte[] readBytes(int address, int size) {
        return memory.readBytes(address, size);
    }

    @Override
    public void write(int address, byte[] bytes, int offset, int size) {
        memory.write(address, bytes, offset, size);
    }

    @Override
    public void writeByte(int address, byte value) {
        memory.writeByte(address, value);
    }

    @Override
    public void writeShort(int address, short value) {
        memory.writeShort(address, value);
    }

    @Override
    public void writeI32(int address, int value) {
        memory.writeI32(address, value);
    }

    @Override
    public void writeLong(int address, long value) {
        memory.writeLong(address, value);
    }

    @Override
    public void writeF32(int address, float value) {
        memory.writeF32(address, value);
    }

    @Override
    public void writeF64(int address, double value) {
        memory.writeF64(address, value);
    }

    @Override
    public void fill(byte value, int from, int to) {
        count((to - from) >>> BULK_SHIFT);
        memory.fill(value, from, to);
    }

    @Override
    public void copy(int to, int from, int size) {
        count(size >>> BULK_SHIFT);
        memory.copy(to, from, size);
    }
}
