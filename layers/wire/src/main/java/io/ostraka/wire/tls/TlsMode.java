package io.ostraka.wire.tls;

import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Which connections use TLS, in the order of a rolling upgrade. */
@NullMarked
public enum TlsMode {
    /** Accepts both kinds of connection, and connects without TLS. */
    ALLOW("allowTLS"),
    /** Accepts both kinds of connection, and connects with TLS. */
    PREFER("preferTLS"),
    /** Uses only TLS. */
    REQUIRE("requireTLS");

    private final String optionValue;

    TlsMode(String optionValue) {
        this.optionValue = optionValue;
    }

    /** Parses a value of {@code --tlsMode} or {@code --sslMode}. */
    public static Optional<TlsMode> parse(String value) {
        return Arrays.stream(values())
                .filter(mode -> mode.optionValue.equals(value.replace("SSL", "TLS")))
                .findFirst();
    }

    @Override
    public String toString() {
        return optionValue;
    }
}
