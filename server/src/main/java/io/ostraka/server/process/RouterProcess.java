package io.ostraka.server.process;

import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.dispatch.Command;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.lab.command.ShardKeyReportCommand;
import io.ostraka.router.Router;
import io.ostraka.server.recovery.ClusterRecovery;
import io.ostraka.wire.transport.Acceptor;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** A {@code mongos}. */
public final class RouterProcess implements AutoCloseable {
    /** The environment variable that names the directory to which a {@code mongos} spills. */
    public static final String SPILL_VARIABLE = "OSTRAKA_SPILL_DIR";

    private final Ports ports;
    private final RouterSpill spill;
    private final ProcessAccess access;
    private final Router router;

    private RouterProcess(ProcessSettings settings, String configdb, RouterSpill spill, List<Command<?>> extra) {
        this.spill = spill;
        access = new ProcessAccess(settings);
        LoadBalancerPort balancerPort = new LoadBalancerPort(settings);
        ports = new Ports(settings);
        try {
            balancerPort.bind();
            router = new Router(
                    new Router.Parts(
                            ports.info("mongos"),
                            configdb,
                            ports.transport(),
                            settings.key(),
                            access::forRouter,
                            settings.clock(),
                            settings.ids(),
                            new SplittableRandom(settings.ids().random()),
                            settings.log(),
                            settings.hooks(),
                            settings.parameters().sessionTimeout(),
                            access.withParameters(balancerPort.withParameter(settings.serverParameters())),
                            settings.parameters().others(),
                            settings.parameters().testCommands(),
                            Foundation.slow(settings),
                            settings.limits().server(),
                            settings.limits().client(),
                            spill,
                            settings.scripts()),
                    own -> Stream.concat(
                                    Stream.of(
                                            new ShardKeyReportCommand(own.dispatcher(), own.remedies()),
                                            ClusterRecovery.command(own.services(), own.client())),
                                    extra.stream())
                            .toList());
        } catch (RuntimeException e) {
            ports.close();
            access.close();
            balancerPort.acceptors().forEach(Acceptor::close);
            throw e;
        }
        access.start(router.tasks());
        CertificateWatch.start(settings, ports::address, router.tasks(), router.health());
        KeyFileWatch.start(settings, router.tasks(), router.health());
        balancerPort.acceptors().forEach(router::serveLoadBalancer);
        ports.serve(router::serve);
        SharedJvm.addRouter(this);
    }

    /**
     * Starts a router; it answers when this returns.
     *
     * @param configdb the config servers, {@code set/host:port,host:port}
     * @throws StartRefused if a port cannot be listened on
     */
    public static RouterProcess start(ProcessSettings settings, String configdb) {
        return start(settings, configdb, Optional.empty(), List.of());
    }

    /** Starts a router with further commands. It spills to the given directory, or else to a temporary one. */
    public static RouterProcess start(
            ProcessSettings settings, String configdb, Optional<Path> spillDirectory, List<Command<?>> extra) {
        RouterSpill spill = spillDirectory.map(RouterSpill::in).orElseGet(RouterSpill::temporary);
        try {
            return new RouterProcess(settings, configdb, spill, extra);
        } catch (RuntimeException e) {
            spill.close();
            throw e;
        }
    }

    /** {@code host:port}, as others reach it. */
    public String address() {
        return ports.address();
    }

    public int port() {
        return ports.port();
    }

    /** The router itself, for what runs in the same JVM. */
    public Router router() {
        return router;
    }

    @Override
    public void close() {
        SharedJvm.remove(this);
        router.close();
        access.close();
        spill.close();
    }

    public MonitoredProcess monitored() {
        return new MonitoredProcess(address(), "router", router.dispatcher(), router.health());
    }
}
