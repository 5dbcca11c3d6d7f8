package io.ostraka.wire.transport;

import java.io.IOException;

/** Where processes of one JVM reach each other without sockets. */
public interface Network extends Transport {
    /**
     * Listens on an address, which need not exist outside.
     *
     * @param address host and port
     * @throws IOException if somebody listens there already
     */
    Acceptor listen(String address) throws IOException;
}
