package io.ostraka.acceptance.node;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** An unsharded {@code mongod} in this JVM, with test commands enabled. */
public final class OneNode implements AutoCloseable {
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final MemberProcess process;

    public OneNode(Path folder) {
        this(folder, 0);
    }

    /** Starts the member on a port, or on any free port for 0. */
    public OneNode(Path folder, int port) {
        this(folder, port, "enableTestCommands=1");
    }

    /** Starts the member with one server parameter, given as {@code NAME=VALUE}. */
    public OneNode(Path folder, int port, String parameter) {
        process = MemberProcess.start(
                InProcess.settings(port, Optional.empty(), StartParameters.of(List.of(parameter))),
                new MemberProcess.Settings(
                        MemberProcess.Kind.ALONE,
                        folder,
                        "rs0",
                        false,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT));
    }

    public int port() {
        return process.port();
    }

    public Member member() {
        return process.member();
    }

    public MongoClient client() {
        return MongoClients.create("mongodb://127.0.0.1:" + port() + "/?directConnection=true");
    }

    @Override
    public void close() {
        process.close();
        resources.close();
    }
}
