package io.ostraka.wire.auth;

import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Which credentials members send and accept, in the order of a rolling upgrade from key files to x.509. */
@NullMarked
public enum ClusterAuthMode {
    KEY_FILE("keyFile"),
    SEND_KEY_FILE("sendKeyFile"),
    SEND_X509("sendX509"),
    X509("x509");

    private final String optionValue;

    ClusterAuthMode(String optionValue) {
        this.optionValue = optionValue;
    }

    public static Optional<ClusterAuthMode> parse(String value) {
        return Arrays.stream(values())
                .filter(mode -> mode.optionValue.equals(value))
                .findFirst();
    }

    public boolean sendsCertificate() {
        return this == SEND_X509 || this == X509;
    }

    @Override
    public String toString() {
        return optionValue;
    }
}
