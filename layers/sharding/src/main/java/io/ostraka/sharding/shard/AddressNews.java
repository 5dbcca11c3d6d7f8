package io.ostraka.sharding.shard;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the config servers where this shard's members are, whenever that has changed. One thread, while it leads. */
public final class AddressNews implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(AddressNews.class);
    private static final long LOOKS_NANOS = 2_000_000_000;
    private static final long TELLS_MILLIS = 10_000;

    private final ConfigLink config;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final Supplier<String> connectionString;
    private final Supplier<String> ownAddress;
    private final Clock clock;
    private final Operation untilOver;

    /**
     * @param connectionString this shard's set, {@code set/host:port,host:port}, as it is at the moment
     * @param untilOver killed when this member leads no more
     */
    public AddressNews(
            ConfigLink config,
            Supplier<Optional<ShardIdentity>> identity,
            Supplier<String> connectionString,
            Supplier<String> ownAddress,
            Clock clock,
            Operation untilOver) {
        this.config = config;
        this.identity = identity;
        this.connectionString = connectionString;
        this.ownAddress = ownAddress;
        this.clock = clock;
        this.untilOver = untilOver;
    }

    @Override
    public void run() {
        String told = "";
        try {
            while (true) {
                Optional<ShardIdentity> mine = identity.get();
                String now = connectionString.get();
                if (mine.isPresent() && !now.equals(told) && tell(mine.get(), now)) {
                    told = now;
                }
                untilOver.sleep(Duration.ofNanos(LOOKS_NANOS));
            }
        } catch (CommandException over) {
            LOG.debug("the next primary tells where it is: {}", over.getMessage());
        }
    }

    /** The config servers contact the hosts in order, and two silent ones would use up the timeout. */
    private String withOwnAddressFirst(String replicaSet) {
        String own = ownAddress.get();
        int hostsStart = replicaSet.indexOf('/') + 1;
        return replicaSet.substring(0, hostsStart)
                + Stream.of(replicaSet.substring(hostsStart).split(","))
                        .sorted(Comparator.comparing(host -> !host.equals(own)))
                        .collect(Collectors.joining(","));
    }

    private boolean tell(ShardIdentity mine, String now) {
        BsonDocument command = new BsonDocument("addShard", new BsonString(withOwnAddressFirst(now)))
                .append("name", new BsonString(mine.shard().name()))
                .append("existingOnly", BsonBoolean.TRUE);
        try {
            BsonDocument unused = config.call(command, Deadline.in(clock, TELLS_MILLIS));
            return true;
        } catch (CommandException notNow) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_059,
                    "Cannot send the addresses of shard {shard} to the config servers: {reason}",
                    mine.shard(),
                    notNow.getMessage());
            untilOver.checkAlive();
            return false;
        }
    }
}
