package io.ostraka.wire.transport;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads version 1 or 2 of the PROXY protocol's header, and no byte beyond it. */
@NullMarked
final class ProxyHeader {
    private static final String BINARY_SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";
    private static final int MAX_TEXT_BYTES = 107;
    private static final Pattern TEXT =
            Pattern.compile("PROXY (?:UNKNOWN.*|TCP[46] ([\\p{XDigit}.:]+) [\\p{XDigit}.:]+ (\\d{1,5}) \\d{1,5})\r\n");
    private static final int LOCAL = 0x20;
    private static final int PROXY = 0x21;
    private static final int TCP4 = 0x11;
    private static final int TCP6 = 0x21;

    private ProxyHeader() {}

    /** Returns the client's host and port, or empty if the proxy names none, as in a health check. */
    static Optional<String> read(InputStream stream) throws IOException {
        DataInputStream in = new DataInputStream(stream);
        byte[] bytes = new byte[BINARY_SIGNATURE.length()];
        in.readFully(bytes);
        String start = new String(bytes, StandardCharsets.ISO_8859_1);
        if (start.equals(BINARY_SIGNATURE)) {
            return readBinary(in);
        }
        if (!start.startsWith("PROXY ")) {
            throw new FrameException("loadBalancerPort needs the PROXY protocol. Enable it in the load balancer");
        }
        StringBuilder line = new StringBuilder(start);
        while (line.length() < MAX_TEXT_BYTES && line.indexOf("\n") < 0) {
            line.append((char) in.readUnsignedByte());
        }
        Matcher fields = TEXT.matcher(line);
        if (!fields.matches()) {
            throw malformed();
        }
        return Optional.ofNullable(fields.group(1))
                .map(host -> HostAddresses.of(host, Integer.parseInt(fields.group(2))));
    }

    private static Optional<String> readBinary(DataInputStream in) throws IOException {
        int command = in.readUnsignedByte();
        int family = in.readUnsignedByte();
        int length = in.readUnsignedShort();
        if (command != LOCAL && command != PROXY) {
            throw malformed();
        }
        if (command == LOCAL || (family != TCP4 && family != TCP6)) {
            in.skipNBytes(length);
            return Optional.empty();
        }
        byte[] address = new byte[family == TCP4 ? 4 : 16];
        if (length < 2 * (address.length + Short.BYTES)) {
            throw malformed();
        }
        in.readFully(address);
        in.skipNBytes(address.length);
        int port = in.readUnsignedShort();
        in.skipNBytes(length - 2L * address.length - Short.BYTES);
        return Optional.of(HostAddresses.of(InetAddress.getByAddress(address).getHostAddress(), port));
    }

    private static FrameException malformed() {
        return new FrameException("the PROXY protocol header is malformed");
    }
}
