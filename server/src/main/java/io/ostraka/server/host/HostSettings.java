package io.ostraka.server.host;

import io.ostraka.core.time.Clock;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.auth.Introduction;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.transport.LocalServers;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * What a host is started with.
 *
 * @param address at which other hosts and clients reach its router
 * @param join the addresses of other hosts; they are only hints
 * @param profile the options that were given; the host remembers the others
 * @param process the settings that its router and members share
 * @param orphanDelayMillis as in {@link MemberProcess.Settings}
 */
@NullMarked
public record HostSettings(
        Path directory,
        String address,
        List<String> join,
        HostProfile profile,
        ProcessSettings process,
        StorageLimits storage,
        OplogTruncator.Limits oplog,
        long orphanDelayMillis) {
    Clock clock() {
        return process.clock();
    }

    /** Returns the settings of the router or member at an address. */
    ProcessSettings server(
            String at,
            String cluster,
            Introduction introduction,
            LocalServers local,
            BsonDocument role,
            StartParameters parameters,
            ProcessHooks hooks) {
        BsonDocument shown = process.shown().clone();
        role.forEach((name, section) ->
                shown.put(name, merge(shown.getDocument(name, new BsonDocument()), section.asDocument())));
        return new ProcessSettings(
                process.bindIps(),
                HostRow.port(at),
                process.key(),
                process.network(),
                process.limits(),
                process.slow(),
                process.log(),
                hooks,
                process.arguments(),
                shown,
                parameters,
                process.clock(),
                process.ids(),
                process.security(),
                Optional.of(new ProcessSettings.OnHost(at, cluster, introduction, local)));
    }

    private static BsonDocument merge(BsonDocument section, BsonDocument more) {
        section.putAll(more);
        return section;
    }

    MemberProcess.Settings member(HostFile.Member member, Path folder, StorageResources resources) {
        return new MemberProcess.Settings(
                member.config() ? MemberProcess.Kind.CONFIG : MemberProcess.Kind.SHARD,
                folder,
                member.set(),
                true,
                resources,
                oplog,
                orphanDelayMillis,
                Balancer.Limits.DEFAULT);
    }
}
