package io.ostraka.wire.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HostAddressesTest {
    @Test
    void anIpv6HostHasOnePairOfBrackets() {
        assertThat(HostAddresses.of("::1", 1)).isEqualTo("[::1]:1");
        assertThat(HostAddresses.of("[::1]", 1)).isEqualTo("[::1]:1");
    }

    private static List<InetAddress> ips(String... literals) {
        return Stream.of(literals).map(InetAddress::ofLiteral).toList();
    }

    @Test
    void aMachineHasOneLocalAddressForEachIpVersion() {
        assertThat(HostAddresses.namesOnlyThisMachine(ips("127.0.0.1", "::1"))).isTrue();
        assertThat(HostAddresses.namesOnlyThisMachine(ips("127.0.0.1", "127.0.0.2")))
                .isFalse();
        assertThat(HostAddresses.namesOnlyThisMachine(ips("127.0.0.1", "2001:db8::1")))
                .isFalse();
        assertThat(HostAddresses.namesOnlyThisMachine(ips())).isFalse();
    }

    @Test
    void aSharedNameHasAnEndpointForEachAddress() {
        assertThat(HostAddresses.endpoints("db:1", ips("127.0.0.1", "::1"))).containsExactly("db:1");
        assertThat(HostAddresses.endpoints("db:1", ips())).containsExactly("db:1");
        List<String> endpoints = HostAddresses.endpoints("db:1", ips("127.0.0.1", "127.0.0.2", "::1"));
        assertThat(endpoints)
                .map(HostAddresses::target)
                .containsExactly("127.0.0.1:1", "127.0.0.2:1", "[0:0:0:0:0:0:0:1]:1");
        assertThat(endpoints).map(HostAddresses::origin).containsOnly("db:1");
    }

    @Test
    void aliasesShareThePortAndAnIpAddress() {
        assertThat(HostAddresses.areAliases("localhost:1", "127.0.0.1:1")).isTrue();
        assertThat(HostAddresses.areAliases("localhost:1", "127.0.0.1:2")).isFalse();
        assertThat(HostAddresses.areAliases("127.0.0.2:1", "127.0.0.1:1")).isFalse();
    }
}
