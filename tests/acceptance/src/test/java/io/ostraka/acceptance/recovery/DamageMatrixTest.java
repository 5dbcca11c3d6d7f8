package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.copy;
import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.file.Directories;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Damages every file and directory of a stopped member in every way. It has all its data, or names the file. */
class DamageMatrixTest {
    private static final long SEED = TestSize.seed(37);

    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    private enum Damage {
        DELETE,
        EMPTY,
        TRUNCATE_HALF,
        TRUNCATE_ONE_BYTE,
        ZERO_START,
        ZERO_MIDDLE,
        ZERO_END,
        FLIP_BIT,
        OLDER_COPY,
        COPY_FROM_EARLIER_RUN
    }

    private record Case(Path entry, Damage damage) {}

    private List<String> expected;

    @ParameterizedTest
    @CsvSource({"false, true", "true, false"})
    @Tag("scaled")
    void dataIsCompleteOrTheErrorNamesTheFile(boolean raft, boolean crashed) throws IOException {
        Path image = image(raft, crashed);
        List<Case> cases = new ArrayList<>();
        for (Path entry : LocalMembers.entries(image)) {
            Stream.of(Damage.values()).forEach(damage -> cases.add(new Case(entry, damage)));
        }
        assertThat(cases).hasSizeGreaterThan(200);
        System.out.println("ostraka.seed=" + SEED);
        Collections.shuffle(cases, new Random(SEED));
        SoftAssertions all = new SoftAssertions();
        for (Case each : cases.subList(0, TestSize.of(raft ? 5 : 12, raft ? 20 : 60, cases.size()))) {
            Path directory = copy(image, root.resolve("damaged"));
            if (apply(each, directory)) {
                try {
                    all.assertThat(contents(directory)).as("%s", each).isEqualTo(expected);
                } catch (RuntimeException refused) {
                    all.assertThat(refused.getMessage()).as("%s", each).contains(expectedName(each.entry()));
                    // The failed start must have destroyed nothing.
                    copy(image.resolve(each.entry()), directory.resolve(each.entry()));
                    all.assertThatCode(() -> assertThat(contents(directory)).isEqualTo(expected))
                            .as("%s, undone", each)
                            .doesNotThrowAnyException();
                }
            }
        }
        all.assertAll();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, true"})
    @Tag("long")
    void dataOfTheOtherImagesIsCompleteOrTheErrorNamesTheFile(boolean raft, boolean crashed) throws IOException {
        dataIsCompleteOrTheErrorNamesTheFile(raft, crashed);
    }

    /** A member cannot know the number in the name of a file that it has lost. */
    private static String expectedName(Path entry) {
        return entry.getFileName()
                .toString()
                .replaceAll("^[0-9a-f-]{36}$", "raft")
                .replaceAll("^\\d+|[\\d_-]+$", "");
    }

    @Test
    void aManifestWithoutItsLastByteIsRefusedBeforeTablesAreDeleted() throws IOException {
        Node recovered = members.start(image(false, true));
        recovered.client().getDatabase("other").getCollection("c").insertOne(new Document());
        Path second = crash(recovered, "second");
        List<Path> tables = Directories.list(second.resolve("db"), ".*sst");
        Path manifest = Directories.list(second.resolve("db"), "MANIFEST.*").getLast();
        byte[] bytes = Files.readAllBytes(manifest);
        Files.write(manifest, Arrays.copyOf(bytes, bytes.length - 1));

        assertThatThrownBy(() -> members.start(second))
                .hasMessageContaining(manifest.getFileName().toString());
        assertThat(tables).isNotEmpty().allMatch(Files::exists);
    }

    @Test
    void aZeroedJournalTailIsRefusedUntilTheOperatorAcceptsTheLoss() throws IOException {
        Path image = image(false, true);
        apply(
                new Case(
                        image.relativize(Directories.list(image.resolve("db"), ".*journal")
                                .getLast()),
                        Damage.ZERO_END),
                image);
        assertThatThrownBy(() -> members.start(image)).hasMessageContainingAll(".journal", "ostraka.applied");

        Files.delete(image.resolve("ostraka.applied"));
        assertThat(data(members.start(image).client()).countDocuments()).isBetween(60L, 79L);
    }

    @Test
    void anEmptiedRaftSegmentIsNamed() throws IOException {
        Path image = image(true, false);
        Path segment = LocalMembers.entries(image).stream()
                .filter(entry -> entry.toString().matches(".*log_\\d+-\\d+"))
                .findFirst()
                .orElseThrow();
        apply(new Case(segment, Damage.EMPTY), image);
        assertThatThrownBy(() -> members.start(image)).hasMessageContaining(segment.toString());
    }

    private boolean apply(Case each, Path directory) throws IOException {
        Path path = directory.resolve(each.entry());
        if (each.damage() == Damage.DELETE) {
            Directories.delete(path);
        } else if (each.damage() == Damage.OLDER_COPY || each.damage() == Damage.COPY_FROM_EARLIER_RUN) {
            Path older = root.resolve(each.damage() == Damage.OLDER_COPY ? "older" : "earlier")
                    .resolve(each.entry());
            if (!Files.exists(older)) {
                return false;
            }
            copy(older, path);
        } else if (Files.isDirectory(path) && each.damage() == Damage.EMPTY) {
            Directories.delete(path);
            Files.createDirectory(path);
        } else if (Files.isDirectory(path) || Files.size(path) == 0) {
            return false;
        } else {
            Files.write(path, damage(Files.readAllBytes(path), each.damage()));
        }
        return true;
    }

    private static byte[] damage(byte[] bytes, Damage damage) {
        int used = bytes.length;
        while (used > 1 && bytes[used - 1] == 0) {
            used--;
        }
        int span = Math.clamp(used / 4, 1, 4_096);
        int length = bytes.length;
        switch (damage) {
            case TRUNCATE_HALF -> length = used / 2;
            case TRUNCATE_ONE_BYTE -> length = used - 1;
            case ZERO_START -> Arrays.fill(bytes, 0, span, (byte) 0);
            case ZERO_MIDDLE -> Arrays.fill(bytes, used / 2, used / 2 + span, (byte) 0);
            case ZERO_END -> Arrays.fill(bytes, used - span, used, (byte) 0);
            case FLIP_BIT -> bytes[used * 3 / 10] ^= 0x10;
            default -> length = 0;
        }
        return Arrays.copyOf(bytes, length);
    }

    /** Creates a directory with data from two runs, in table files, a checkpoint and the log, and two older copies. */
    private Path image(boolean raft, boolean crashed) throws IOException {
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        data(node.client()).createIndex(new Document("n", 1));
        if (raft) {
            // A single member starts a Raft log only when it has to.
            node.admin().run("{replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true}");
        }
        write(node, 0);
        node.close();
        copy(node.directory(), root.resolve("earlier"));
        node = members.restart(node);
        write(node, 20);
        crash(node, "older");
        write(node, 40);
        node.admin().run("{fsync: 1}");
        write(node, 60);
        expected = contents(node);
        Path image = crashed ? crash(node, "image") : node.directory();
        node.close();
        return image;
    }

    private Path crash(Node node, String name) {
        return LocalMembers.crashImage(node.process(), root.resolve(name));
    }

    private static void write(Node node, int from) {
        ReplicaSets.awaitPrimary(node.client());
        documents(from, from + 20, 1_000).forEach(data(node.client())::insertOne);
        node.client().getDatabase("local").getCollection("notes").insertOne(new Document("_id", from));
    }

    private List<String> contents(Path directory) {
        try (Node node = members.start(directory)) {
            return contents(node);
        }
    }

    private static List<String> contents(Node node) {
        ReplicaSets.awaitPrimary(node.client());
        return List.of(
                ReplicaSets.hash(node.client()),
                "indexed "
                        + data(node.client())
                                .find()
                                .hintString("n_1")
                                .into(new ArrayList<>())
                                .size(),
                "local "
                        + node.client()
                                .getDatabase("local")
                                .getCollection("notes")
                                .countDocuments());
    }
}
