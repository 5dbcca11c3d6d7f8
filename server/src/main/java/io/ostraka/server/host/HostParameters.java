package io.ostraka.server.host;

import io.ostraka.command.admin.StartupParameterException;
import io.ostraka.core.file.Directories;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.transport.InMemoryNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Divides the values of {@code --setParameter} between a host's router and its members, which know different ones. */
@NullMarked
final class HostParameters {
    private HostParameters() {}

    /** What a server was started with, and the errors for the names that it does not know. */
    record Started<T>(T server, StartParameters parameters, Map<String, StartupParameterException> unknown) {}

    /** Starts a server with those of the parameters that it knows. Throws if it rejects a value. */
    static <T> Started<T> start(StartParameters all, Function<StartParameters, T> server) {
        Map<String, String> values = new HashMap<>(all.others());
        Map<String, StartupParameterException> unknown = new TreeMap<>();
        while (true) {
            StartParameters tried = new StartParameters(all.sessionTimeout(), all.testCommands(), values);
            try {
                return new Started<>(server.apply(tried), tried, unknown);
            } catch (StartupParameterException e) {
                if (e.alternatives().isEmpty() || values.remove(e.name()) == null) {
                    throw e;
                }
                unknown.put(e.name(), e);
            }
        }
    }

    /** Tries the parameters on an empty member without a port, because the host may get its first real one much later. */
    static Started<?> tryOnMember(HostSettings host, StorageResources resources) {
        ProcessSettings process = host.process();
        if (process.parameters().others().isEmpty()) {
            return new Started<>(host, process.parameters(), Map.of());
        }
        Path scratch = HostDirectory.own(host.directory()).resolve("trial");
        HostFile.Member member = new HostFile.Member("trial", false, host.address(), false);
        try {
            Directories.delete(scratch);
            Started<MemberProcess> started = start(
                    process.parameters(),
                    parameters -> MemberProcess.start(
                            new ProcessSettings(
                                    List.of(),
                                    0,
                                    process.key(),
                                    Optional.of(InMemoryNetwork.alone()),
                                    process.limits(),
                                    process.slow(),
                                    process.log(),
                                    ProcessHooks.NONE,
                                    process.arguments(),
                                    process.shown(),
                                    parameters,
                                    process.clock(),
                                    process.ids(),
                                    process.security(),
                                    Optional.empty()),
                            host.member(member, scratch, resources)));
            started.server().close();
            Directories.delete(scratch);
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
