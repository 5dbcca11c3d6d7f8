package io.ostraka.wire.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProxyHeaderTest {
    private static Optional<String> text(String header) throws IOException {
        InputStream in = new ByteArrayInputStream((header + "next").getBytes(StandardCharsets.ISO_8859_1));
        Optional<String> source = ProxyHeader.read(in);
        assertThat(in).hasContent("next");
        return source;
    }

    private static Optional<String> binary(String hex) throws IOException {
        return text("\r\n\r\n\0\r\nQUIT\n"
                + new String(HexFormat.of().parseHex(hex.replace(" ", "")), StandardCharsets.ISO_8859_1));
    }

    @Test
    void readsBothVersionsAndNothingMore() throws IOException {
        assertThat(text("PROXY TCP4 10.0.0.1 10.0.0.2 80 81\r\n")).contains("10.0.0.1:80");
        assertThat(text("PROXY TCP6 ::1 ::2 80 81\r\n")).contains("[::1]:80");
        assertThat(text("PROXY UNKNOWN\r\n")).isEmpty();
        assertThat(binary("2111 0010 0a000001 0a000002 ffff 0051 04000100")).contains("10.0.0.1:65535");
        assertThat(binary("2121 0024" + "0001".repeat(16) + "0050 0051")).contains("[1:1:1:1:1:1:1:1]:80");
        assertThat(binary("2000 0000")).isEmpty();
    }

    @Test
    void rejectsMalformedHeaders() {
        assertThatThrownBy(() -> text("PROXY " + "x".repeat(200))).hasMessageContaining("malformed");
        assertThatThrownBy(() -> binary("2111 0004 0a000001")).hasMessageContaining("malformed");
        assertThatThrownBy(() -> binary("3111 0000")).hasMessageContaining("malformed");
    }
}
