package io.ostraka.backup.restore;

import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Durable;
import io.ostraka.core.time.Ids;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostFile;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Distributes the replica sets of a restore over new hosts. Each starts with one member, and the cluster adds the others. */
@NullMarked
final class HostLayout {
    private final List<String> hosts;
    private final Map<String, String> hostOfSet = new LinkedHashMap<>();
    private final Map<String, HostFile.Member> members = new LinkedHashMap<>();

    HostLayout(Manifest manifest, List<String> given) {
        hosts = given.stream()
                .map(host -> HostAddresses.withDefaultPort(host.strip()).toLowerCase(Locale.ROOT))
                .toList();
        if (!manifest.isSharded()) {
            throw new BackupException(
                    "--start-on needs the backup of a sharded cluster. Move a replica set with 'ostraka sync'.");
        }
        for (String host : hosts) {
            if (!HostAddresses.isWellFormed(host)
                    || !HostAddresses.isWellFormed(HostRow.memberAddresses(host).getLast())) {
                throw new BackupException("'" + host + "' is not the address of a host, as HOST or HOST:PORT");
            }
            if (HostAddresses.isLoopback(host) != HostAddresses.isLoopback(hosts.getFirst())) {
                throw new BackupException("--start-on cannot mix loopback addresses with others");
            }
            if (Collections.frequency(hosts, host) > 1
                    || HostRow.memberAddresses(host).stream().anyMatch(hosts::contains)) {
                throw new BackupException(
                        "Each host in --start-on needs its own port and the " + HostRow.MAX_MEMBERS + " above it");
            }
        }
        List<Manifest.Part> parts = manifest.parts();
        if (parts.size() > hosts.size() * HostRow.MAX_MEMBERS) {
            throw new BackupException("--start-on needs at least " + Math.ceilDiv(parts.size(), HostRow.MAX_MEMBERS)
                    + " hosts for " + parts.size() + " replica sets");
        }
        for (int i = 0; i < parts.size(); i++) {
            String host = hosts.get(i % hosts.size());
            String set = parts.get(i).replicaSet();
            hostOfSet.put(set, host);
            try {
                members.put(
                        set,
                        new HostFile.Member(
                                set, i == 0, HostRow.memberAddresses(host).get(i / hosts.size()), false));
            } catch (CommandException e) {
                throw new BackupException(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Returns the address of each replica set. */
    Map<String, String> addresses() {
        return members.values().stream().collect(Collectors.toMap(HostFile.Member::set, HostFile.Member::address));
    }

    /** Returns the names of the hosts' directories. */
    List<String> directories() {
        return hosts.stream().map(HostLayout::directory).toList();
    }

    private static String directory(String host) {
        return host.replaceAll("[^\\w.-]", "-");
    }

    /** Moves the restored members into the directories of their hosts, which get a new cluster ID. */
    void arrange(Path staging) throws IOException {
        String cluster = Ids.system().uuid().toString();
        HostFile.Member config = members.values().iterator().next();
        for (String host : hosts) {
            Path root = staging.resolve(directory(host));
            List<HostFile.Member> own = members.values().stream()
                    .filter(member -> host.equals(hostOfSet.get(member.set())))
                    .toList();
            for (HostFile.Member member : own) {
                Path target = HostDirectory.member(root, member.set());
                var _ = Durable.createDirectories(Objects.requireNonNull(target.getParent()));
                Durable.syncParent(Files.move(staging.resolve(member.set()), target));
            }
            HostDirectory.createRestored(
                    root,
                    HostFile.restored(
                            host, cluster, config.set() + "/" + config.address(), hosts, own, HostProfile.OMITTED));
        }
    }

    List<String> startCommands(Path target, boolean secured) {
        return hosts.stream()
                .map(host -> "ostraka start --data "
                        + Reporter.quote(target.resolve(directory(host)).toString()) + " --advertise "
                        + Reporter.quote(HostAddresses.host(host)) + " --port " + HostRow.port(host)
                        + (secured || !HostAddresses.isLoopback(host) ? " --keyFile FILE" : ""))
                .toList();
    }
}
