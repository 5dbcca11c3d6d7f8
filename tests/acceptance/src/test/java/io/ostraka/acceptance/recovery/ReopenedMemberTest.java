package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.file.Directories;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.task.ThreadOwner;
import io.ostraka.node.member.Member;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that fails leaves the others of its JVM running, and releases everything that its next start needs. */
@Tag("scaled")
class ReopenedMemberTest {
    private static final List<Consumer<Node>> FAULTS = List.of(
            node -> node.process().member().engine().fail("Cannot sync", new IOException("Input/output error")),
            ReopenedMemberTest::failTask);

    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void failuresLeakNothingAndSpareTheOtherMembers() throws IOException {
        Node other = members.startAlone(root.resolve("other"));
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        int open = SharedJvm.members();
        int rounds = TestSize.of(2, 20);
        List<WeakReference<Member>> closed = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            data(node.client()).insertOne(new Document());
            FAULTS.get(round % FAULTS.size()).accept(node);
            Awaiting.await(node.process()::isClosed);
            assertThat(node.process().failure()).isPresent();
            data(other.client()).insertOne(new Document());
            failStart(node);
            assertThat(openFiles(node.directory())).isEmpty();
            closed.add(new WeakReference<>(node.process().member()));
            node = members.restart(node);
            ReplicaSets.awaitPrimary(node.client());
        }
        assertThat(data(node.client()).countDocuments()).isEqualTo(rounds);
        assertThat(data(other.client()).countDocuments()).isEqualTo(rounds);
        assertThat(SharedJvm.members()).isLessThanOrEqualTo(open);
        // A thread or a registration that remained would keep its member, and with it the native objects, reachable.
        Awaiting.await(() -> {
            System.gc();
            return closed.stream().allMatch(member -> member.refersTo(null));
        });
    }

    /** Starts a thread from one of the member's own, with the handler that a server process has. */
    private static void failTask(Node node) {
        node.process().member().set().group().watch(() -> {
            Thread.ofVirtual()
                    .uncaughtExceptionHandler((_, error) -> ThreadOwner.contain(error))
                    .start(() -> {
                        throw new StackOverflowError();
                    });
        });
        try {
            node.admin().run("{replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true}");
        } catch (MongoException _) {
            // The member can stop before it replies.
            Awaiting.await(() -> node.process().failure().isPresent());
        }
    }

    private static void failStart(Node stopped) {
        assertThatThrownBy(() -> MemberProcess.start(
                        InProcess.settings(stopped.process().port(), Optional.empty()),
                        stopped.process().settings(),
                        _ -> {
                            throw new AssertionError("damaged");
                        }))
                .hasMessage("damaged");
    }

    /** Finds none outside Linux. */
    private static List<Path> openFiles(Path directory) throws IOException {
        List<Path> open = new ArrayList<>();
        for (Path descriptor : Directories.list(Path.of("/proc/self/fd"), ".*")) {
            open.add(descriptor.toFile().getCanonicalFile().toPath());
        }
        return open.stream().filter(file -> file.startsWith(directory)).toList();
    }
}
