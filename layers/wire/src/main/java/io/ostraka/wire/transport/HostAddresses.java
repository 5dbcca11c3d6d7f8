package io.ostraka.wire.transport;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Builds and compares addresses of the form {@code host:port}. */
@NullMarked
public final class HostAddresses {
    static final int MAX_PORT = 65_535;
    private static final int DEFAULT_PORT = 27_017;

    private HostAddresses() {}

    /** Adds MongoDB's default port to an address that has none. */
    public static String withDefaultPort(String address) {
        return !address.contains(":") || address.endsWith("]") ? address + ":" + DEFAULT_PORT : address;
    }

    /** Whether drivers can parse an address as one host and its port. Resolves no name. */
    public static boolean isWellFormed(String address) {
        return address.matches("(?U)([^\\s,/:@\\[\\]]+|\\[[^\\s,/\\[\\]]+]):0*[1-9][0-9]{0,4}")
                && Integer.parseInt(port(address)) <= MAX_PORT;
    }

    /** Puts an IPv6 host in brackets, as drivers require. */
    public static String of(String host, int port) {
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }

    /** Whether an address is written as a loopback address. Resolves no name. */
    public static boolean isLoopback(String address) {
        return isLoopbackHost(host(address));
    }

    /** Whether a host without a port is written as a loopback address. Resolves no name. */
    public static boolean isLoopbackHost(String host) {
        return host.matches("(?i)localhost|127\\.[\\d.]+|::1|\\[::1]");
    }

    /** Whether an address resolves, and to none of this machine's interfaces. */
    public static boolean isRemote(String address) {
        List<InetAddress> resolved = resolve(address);
        return !resolved.isEmpty() && resolved.stream().allMatch(HostAddresses::isRemote);
    }

    /** Whether an address resolves to one of this machine's interfaces. */
    public static boolean isLocal(String address) {
        return resolve(address).stream().anyMatch(ip -> !isRemote(ip));
    }

    /** Whether an address resolves to at most one address of each IP version, and only to this machine's interfaces. */
    public static boolean namesOnlyThisMachine(String address) {
        return namesOnlyThisMachine(resolve(address));
    }

    static boolean namesOnlyThisMachine(List<InetAddress> resolved) {
        return !resolved.isEmpty() && !isShared(resolved) && resolved.stream().noneMatch(HostAddresses::isRemote);
    }

    /** Whether a name has several addresses of one IP version, as in a DNS round robin. */
    private static boolean isShared(List<InetAddress> resolved) {
        long ipv4 = resolved.stream().filter(Inet4Address.class::isInstance).count();
        return ipv4 > 1 || resolved.size() - ipv4 > 1;
    }

    /**
     * Returns an address for each machine behind a name. If there can be several, each has the form {@code name/ip:port},
     * for which {@link Sockets} connects to the IP address and expects the name in the certificate.
     */
    public static List<String> endpoints(String address) {
        return endpoints(address, resolve(address));
    }

    static List<String> endpoints(String address, List<InetAddress> resolved) {
        if (!isShared(resolved)) {
            return List.of(address);
        }
        return resolved.stream()
                .map(ip -> host(address) + "/" + of(ip.getHostAddress(), Integer.parseInt(port(address))))
                .toList();
    }

    /** Returns the {@code host:port} to connect to for one of the {@link #endpoints}. */
    public static String target(String endpoint) {
        return endpoint.substring(endpoint.indexOf('/') + 1);
    }

    /** Returns the {@code host:port} from which one of the {@link #endpoints} was resolved. */
    public static String origin(String endpoint) {
        int slash = endpoint.indexOf('/');
        return slash < 0 ? endpoint : endpoint.substring(0, slash) + ":" + port(endpoint);
    }

    private static boolean isRemote(InetAddress ip) {
        try {
            return !ip.isLoopbackAddress() && !ip.isAnyLocalAddress() && NetworkInterface.getByInetAddress(ip) == null;
        } catch (SocketException unknown) {
            return false;
        }
    }

    /** Whether two addresses have the same port and resolve to a common IP address. */
    public static boolean areAliases(String first, String second) {
        return port(first).equals(port(second)) && !Collections.disjoint(resolve(first), resolve(second));
    }

    private static List<InetAddress> resolve(String address) {
        try {
            return Stream.of(InetAddress.getAllByName(host(address))).distinct().toList();
        } catch (UnknownHostException unknown) {
            return List.of();
        }
    }

    /** Returns an address without its port. */
    public static String host(String address) {
        int colon = address.lastIndexOf(':');
        return colon < 0 ? address : address.substring(0, colon);
    }

    private static String port(String address) {
        return address.substring(address.lastIndexOf(':') + 1);
    }

    /** Returns the first of the hosts that other machines may reach. A name that does not resolve counts as one. */
    public static Optional<String> firstExposed(List<String> hosts) {
        return hosts.stream().filter(host -> !isLoopbackName(host)).findFirst();
    }

    private static boolean isLoopbackName(String host) {
        List<InetAddress> resolved = resolve(of(host, DEFAULT_PORT));
        return !resolved.isEmpty() && resolved.stream().allMatch(InetAddress::isLoopbackAddress);
    }
}
