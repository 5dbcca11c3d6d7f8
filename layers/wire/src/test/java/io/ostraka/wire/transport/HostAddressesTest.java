package io.ostraka.wire.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostAddressesTest {
    @Test
    void anIpv6HostHasOnePairOfBrackets() {
        assertThat(HostAddresses.of("::1", 1)).isEqualTo("[::1]:1");
        assertThat(HostAddresses.of("[::1]", 1)).isEqualTo("[::1]:1");
    }

    @Test
    void aliasesShareThePortAndAnIpAddress() {
        assertThat(HostAddresses.areAliases("localhost:1", "127.0.0.1:1")).isTrue();
        assertThat(HostAddresses.areAliases("localhost:1", "127.0.0.1:2")).isFalse();
        assertThat(HostAddresses.areAliases("127.0.0.2:1", "127.0.0.1:1")).isFalse();
    }
}
