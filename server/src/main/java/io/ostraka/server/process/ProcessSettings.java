package io.ostraka.server.process;

import io.ostraka.command.admin.Parameters;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.script.QuickJsSandbox;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.auth.Introduction;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.server.ServerLimits;
import io.ostraka.wire.transport.HostAddresses;
import io.ostraka.wire.transport.LocalServers;
import io.ostraka.wire.transport.Network;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/**
 * What members and routers are started with.
 *
 * @param bindIps addresses to listen on; the first is how others reach this process, unless it means all addresses. None for a
 *     process that is reached by the network alone
 * @param port 0 for any free one
 * @param key what processes of the cluster prove to each other that they belong to it
 * @param network where processes of one JVM reach each other without sockets
 * @param limits bounds of what it serves and asks
 * @param slow what is logged as slow, and profiled
 * @param log the recent lines of the log
 * @param hooks what the program around the process can do
 * @param arguments the command line, for {@code getCmdLineOpts}
 * @param shown the settings, for {@code getCmdLineOpts}
 * @param parameters the {@code setParameter}s it is started with
 */
public record ProcessSettings(
        List<String> bindIps,
        int port,
        ClusterKey key,
        Optional<Network> network,
        Limits limits,
        SlowSettings slow,
        RecentLog log,
        ProcessHooks hooks,
        List<String> arguments,
        BsonDocument shown,
        StartParameters parameters,
        Clock clock,
        Ids ids,
        SecuritySettings security,
        Optional<OnHost> host) {

    /**
     * Marks a router or member of {@code ostraka start}.
     *
     * @param address at which others reach it, whichever addresses it listens on
     * @param cluster the ID of the host's cluster; only a config server uses it
     * @param local the host's members
     */
    public record OnHost(String address, String cluster, Introduction introduction, LocalServers local) {}
    /** The key of a cluster that was given none: who reaches the port may act as a member, as without a key file in MongoDB. */
    public static final ClusterKey OPEN_KEY = ClusterKey.OPEN;

    /** Bounds of the connections others make to a process, and of those it makes. */
    public record Limits(ServerLimits server, ClientLimits client) {
        /** @param maxConnections clients' connections at once */
        public static Limits ofConnections(int maxConnections) {
            return new Limits(ServerLimits.DEFAULT.withMaxConnections(maxConnections), ClientLimits.DEFAULT);
        }
    }

    public ProcessSettings {
        bindIps = List.copyOf(bindIps);
        arguments = List.copyOf(arguments);
        key = security.key().orElse(key);
        if (host.isPresent()) {
            key = key.introducedBy(host.get().introduction());
        }
    }

    /** Creates settings without access control or TLS. */
    public ProcessSettings(
            List<String> bindIps,
            int port,
            ClusterKey key,
            Optional<Network> network,
            Limits limits,
            SlowSettings slow,
            RecentLog log,
            ProcessHooks hooks,
            List<String> arguments,
            BsonDocument shown,
            StartParameters parameters,
            Clock clock,
            Ids ids) {
        this(
                bindIps,
                port,
                key,
                network,
                limits,
                slow,
                log,
                hooks,
                arguments,
                shown,
                parameters,
                clock,
                ids,
                SecuritySettings.NONE,
                Optional.empty());
    }

    public ProcessSettings withSecurity(SecuritySettings replacement) {
        return new ProcessSettings(
                bindIps,
                port,
                key,
                network,
                limits,
                slow,
                log,
                hooks,
                arguments,
                shown,
                parameters,
                clock,
                ids,
                replacement,
                host);
    }

    /** Returns the server parameters that come from startup options. */
    List<Parameters.Parameter> serverParameters() {
        return Stream.concat(parameters.fixed().stream(), TransportParameters.of(security.tls(), key).stream())
                .toList();
    }

    Scripts scripts() {
        return parameters.javascriptEnabled()
                ? Scripts.enabled(
                        (operation, check) -> new QuickJsSandbox(operation, check, ids, ProcessInfo.COMPATIBLE_VERSION))
                : Scripts.DISABLED;
    }

    /** How others reach this process when it listens on a port. */
    public String address(int listening) {
        String name = bindIps.isEmpty() ? "memory" : bindIps.getFirst();
        boolean all = name.equals("0.0.0.0") || name.equals("::") || name.equals("*");
        return host.map(OnHost::address).orElseGet(() -> HostAddresses.of(all ? HostName.local() : name, listening));
    }
}
