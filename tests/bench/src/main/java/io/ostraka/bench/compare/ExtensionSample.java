package io.ostraka.bench.compare;

import com.mongodb.client.MongoCollection;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.junit.OstrakaTest;
import io.ostraka.junit.TestCluster;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** A small suite that uses the JUnit extension. It runs in a new JVM, so its time includes the cluster's start. */
@NullMarked
@OstrakaTest
final class ExtensionSample {
    private static final int TESTS = 10;

    /** The extension loads this build into its JVM, and starts another release as a child process. */
    static List<String> command(Installation installation) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        installation
                .path()
                .ifPresent(launcher -> command.add(
                        "-Dostraka.home=" + launcher.toAbsolutePath().resolveSibling("..")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), ExtensionSample.class.getName()));
        return command;
    }

    static void main() {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(ExtensionSample.class))
                                .build(),
                        listener);
        listener.getSummary().printFailuresTo(new PrintWriter(System.err, true, StandardCharsets.UTF_8));
        System.exit(listener.getSummary().getTestsSucceededCount() == TESTS ? 0 : 1);
    }

    @RepeatedTest(TESTS)
    void findsAnOrderOnOneShard(TestCluster cluster) {
        MongoCollection<Document> orders = cluster.shardCollection("orders", new Document("customer", "hashed"));
        orders.insertMany(IntStream.range(0, 100)
                .mapToObj(i -> new Document("customer", i))
                .toList());
        cluster.assertNoBroadcast(
                () -> Answers.checkEqual("count", orders.countDocuments(new Document("customer", 7)), 1L));
    }
}
