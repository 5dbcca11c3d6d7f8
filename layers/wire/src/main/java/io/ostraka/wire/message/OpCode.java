package io.ostraka.wire.message;

/** The numbers of message kinds. */
public final class OpCode {
    static final int REPLY = 1;
    static final int QUERY = 2004;
    public static final int COMPRESSED = 2012;
    static final int MSG = 2013;

    private OpCode() {}
}
