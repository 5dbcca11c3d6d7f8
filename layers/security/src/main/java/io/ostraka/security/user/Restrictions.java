package io.ostraka.security.user;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Connection;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Evaluates {@code authenticationRestrictions}: alternatives, each with address ranges for one or both ends of a connection. */
@NullMarked
public final class Restrictions {
    public static final String FIELD = "authenticationRestrictions";

    private Restrictions() {}

    /** Returns the restrictions, or throws BadValue. */
    static BsonArray validate(List<BsonValue> restrictions) {
        for (BsonValue restriction : restrictions) {
            if (restriction.asDocument().isEmpty()) {
                throw ErrorCode.location(162, "An authentication restriction needs clientSource or serverAddress");
            }
            restriction.asDocument().forEach((end, ranges) -> {
                if (!end.equals("clientSource") && !end.equals("serverAddress")) {
                    throw ErrorCode.BAD_VALUE.because(
                            "Unknown authentication restriction '%s'. Use clientSource or serverAddress.", end);
                }
                ranges(ranges).forEach(range -> {
                    var _ = contains(range, InetAddress.getLoopbackAddress());
                });
            });
        }
        return new BsonArray(restrictions);
    }

    static boolean allow(BsonArray restrictions, Connection connection) {
        return restrictions.isEmpty()
                || restrictions.stream()
                        .anyMatch(restriction -> restriction.asDocument().entrySet().stream()
                                .allMatch(end -> (end.getKey().equals("clientSource")
                                                ? connection.remoteAddress()
                                                : connection.localAddress())
                                        .filter(address ->
                                                ranges(end.getValue()).anyMatch(range -> contains(range, address)))
                                        .isPresent()));
    }

    private static Stream<String> ranges(BsonValue value) {
        return (value.isArray() ? value.asArray().stream() : Stream.of(value))
                .map(range -> range.asString().getValue());
    }

    private static boolean contains(String range, InetAddress address) {
        try {
            String[] parts = range.split("/", 2);
            byte[] network = InetAddress.ofLiteral(parts[0]).getAddress();
            int bits = network.length * Byte.SIZE;
            int hostBits = parts.length == 1 ? 0 : bits - Objects.checkIndex(Integer.parseInt(parts[1]), bits + 1);
            return network.length == address.getAddress().length
                    && new BigInteger(1, network)
                                    .xor(new BigInteger(1, address.getAddress()))
                                    .bitLength()
                            <= hostBits;
        } catch (IllegalArgumentException | IndexOutOfBoundsException invalid) {
            throw ErrorCode.BAD_VALUE.because(
                    "Invalid address range '%s'. Use an IP address or CIDR notation such as 10.0.0.0/8.", range);
        }
    }
}
