package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.text;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The routers and hosts that a router can name while the config servers have no primary. Thread-safe. */
@NullMarked
final class KnownProcesses {
    private volatile Supplier<Map<String, List<String>>> storedHosts = Map::of;
    private volatile List<BsonDocument> listedHosts = List.of();
    private volatile List<String> pingedRouters = List.of();

    /** Sets the source of the hosts that this router's own host has stored, which outlast a restart. */
    void useStoredHosts(Supplier<Map<String, List<String>>> memberAddressesByHost) {
        storedHosts = memberAddressesByHost;
    }

    void rememberHosts(List<BsonDocument> listed) {
        listedHosts = List.copyOf(listed);
    }

    void rememberRouters(List<String> pinged) {
        pingedRouters = List.copyOf(pinged);
    }

    /** Returns the {@code hosts} of the latest reply of {@code listHosts}. */
    List<BsonDocument> listedHosts() {
        return listedHosts;
    }

    /** Returns each host with the addresses at which it can have members. Empty for a cluster of separate processes. */
    Map<String, List<String>> hosts() {
        Map<String, List<String>> hosts = new TreeMap<>(storedHosts.get());
        if (hosts.isEmpty()) {
            for (BsonDocument host : listedHosts) {
                hosts.put(
                        text(host, "host"),
                        list(host, "members").stream()
                                .map(member -> text(member, "address"))
                                .toList());
            }
        }
        return hosts;
    }

    /** Returns the routers that had pinged at the latest check, and those of all hosts. */
    Set<String> routers() {
        Set<String> routers = new TreeSet<>(pingedRouters);
        routers.addAll(hosts().keySet());
        return routers;
    }
}
