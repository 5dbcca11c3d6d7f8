package io.ostraka.acceptance.structure;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.PackageMatcher;
import com.tngtech.archunit.core.domain.PackageMatchers;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import io.ostraka.acceptance.support.Modules;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.core.file.Directories;
import io.ostraka.replication.ReplicaGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Rules about classes; Maven holds the arrows between modules. Importing the classes takes seconds and much of the heap,
 * so all rules run within this class, in one JVM, and no static field keeps the result.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StructureTest {
    /** Packages whose subpackages must be free of cycles. */
    private static final String[] MODULES = {
        "core",
        "query",
        "wire",
        "command",
        "node.command",
        "replication",
        "security",
        "node",
        "sharding",
        "sharding.config",
        "router",
        "server",
        "backup",
        "undo",
        "sync",
        "lab"
    };

    private static final String CHECKED =
            "core query script wire command security storage replication replica-set node search sharding router lab-core console server lab backup sync undo junit";

    private static final String RATIS_PATCHES = "io.ostraka.replication.raft.patch";

    private final JavaClasses classes = new ClassFileImporter()
            .importPaths(Stream.of(CHECKED.split(" "))
                    .map(module -> Path.of(Modules.directory(module), "target", "classes"))
                    .toList());

    /** One dependency for each pair of an origin and a target package. */
    private final Map<List<String>, Dependency> dependencies = classes.stream()
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .collect(Collectors.toMap(
                    each -> List.of(
                            each.getOriginClass().getPackageName(),
                            each.getTargetClass().getPackageName()),
                    each -> each,
                    (first, _) -> first));

    @Nested
    class PlacementOwner extends PlacementOwnerRules {
        PlacementOwner() {
            super(classes);
        }
    }

    @Nested
    class Router extends RouterRules {
        Router() {
            super(classes);
        }
    }

    /** Two threads deadlock if one starts to initialize the type and the other its subtype. */
    @Test
    void noStaticInitializerUsesItsOwnSubtype() {
        assertThat(classes.stream()
                        .filter(StructureTest::isInitializedBeforeSubtypes)
                        .flatMap(type -> type.getStaticInitializer().stream())
                        .flatMap(initializer -> initializer.getAccessesFromSelf().stream())
                        .filter(access -> !access.getTargetOwner().isAnonymousClass()
                                && !access.getTargetOwner().equals(access.getOriginOwner())
                                && access.getTargetOwner()
                                        .isAssignableTo(access.getOriginOwner().getName()))
                        .map(access -> access.getDescription()))
                .isEmpty();
    }

    /** ArchUnit does not see monitors, so this reads the sources. Other classes lock only themselves or their own locks. */
    @Test
    void onlyPatchesTakeTheLockOfRatis() throws IOException {
        Path raft = Path.of(Modules.directory("replication"), "src/main/java/io/ostraka/replication/raft");
        Set<String> monitors = new HashSet<>();
        for (Path file : Directories.list(raft, ".*[.]java")) {
            Pattern.compile("synchronized \\((.*)\\) \\{")
                    .matcher(Files.readString(file))
                    .results()
                    .forEach(match -> monitors.add(match.group(1)));
        }
        assertThat(monitors).contains("this").isSubsetOf("this", "primary", "unused");
    }

    private static boolean isInitializedBeforeSubtypes(JavaClass type) {
        return !type.isInterface()
                || type.getMethods().stream()
                        .anyMatch(method -> !method.getModifiers().contains(JavaModifier.ABSTRACT)
                                && !method.getModifiers().contains(JavaModifier.STATIC));
    }

    @TestFactory
    Stream<DynamicTest> rules() {
        Stream<DynamicTest> reach = Stream.of(
                only("org.rocksdb..", "io.ostraka.storage.."),
                only("org.apache.ratis..", "io.ostraka.replication.raft.."),
                only("org.apache.ratis.server.impl..", RATIS_PATCHES),
                only("org.apache.ratis.server.raftlog.segmented..", RATIS_PATCHES),
                only(
                        "com.ibm.icu..",
                        "io.ostraka.query.collation..",
                        "io.ostraka.query.regex..",
                        "io.ostraka.security.user.."),
                only("org.apache.commons.io..", "io.ostraka.core.file.."),
                only("org.apache.commons.compress..", "io.ostraka.lab.file.."),
                only("ch.obermuhlner.math.big..", "io.ostraka.query.expression.."),
                only("org.apache.lucene..", "io.ostraka.query.text..", "io.ostraka.search.."),
                only("io.roastedroot..", "io.ostraka.script.."),
                only("run.endive..", "io.ostraka.script.."),
                only("org.tartarus.snowball..", "io.ostraka.query.text.."),
                only("com.google.common..", "io.ostraka.query.geo.."),
                only(
                        "java.net..",
                        "io.ostraka.backup.s3..",
                        "io.ostraka.lab.file..", // URLDecoder, here and in sync
                        "io.ostraka.sync.cli..",
                        "io.ostraka.console..",
                        "io.ostraka.security..",
                        "io.ostraka.server.embedded..",
                        "io.ostraka.core.operation..",
                        "io.ostraka.wire..",
                        "io.ostraka.server.process..",
                        "io.ostraka.replication.raft.." // Ratis asks for an address; it opens none
                        ),
                only("software.amazon..", "io.ostraka.backup.s3.."),
                only("com.google.crypto..", "io.ostraka.backup.archive.."),
                only("io.micrometer..", "io.ostraka.console.."),
                only("io.prometheus..", "io.ostraka.console.."),
                only("io.ostraka.console..", "io.ostraka.console..", "io.ostraka.server.cli.."),
                only("org.bouncycastle..", "io.ostraka.wire.tls.."),
                only("org.xerial.snappy..", "io.ostraka.wire.."),
                only(
                        "com.github.luben..",
                        "io.ostraka.wire..",
                        "io.ostraka.storage.column..",
                        "io.ostraka.storage.directory.."),
                only("ch.qos.logback..", "io.ostraka.server.log.."),
                only(
                        "picocli..",
                        "io.ostraka.backup.cli..",
                        "io.ostraka.sync.cli..",
                        "io.ostraka.undo.cli..",
                        "io.ostraka.server.cli..",
                        "io.ostraka.lab.cli.."),
                only(
                        "com.mongodb..",
                        "io.ostraka.backup..",
                        "io.ostraka.status..",
                        "io.ostraka.sync..",
                        "io.ostraka.undo..",
                        "io.ostraka.junit..",
                        "io.ostraka.lab.."),
                only("io.ostraka.lab.recipe..", "io.ostraka.lab.recipe..", "io.ostraka.lab.cli.."),
                only("org.snakeyaml..", "io.ostraka.server.options.."),
                only("io.ostraka.server.cli..", "io.ostraka.server.cli.."));
        Stream<DynamicTest> cycles = Stream.of(MODULES)
                .map(module -> slices().matching("io.ostraka." + module + ".(*)..")
                        .should()
                        .beFreeOfCycles())
                .map(rule -> DynamicTest.dynamicTest(rule.getDescription(), () -> rule.check(classes)));
        ArchRule writers = noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.ostraka.storage..",
                        "io.ostraka.node.apply..",
                        "io.ostraka.node.legacy..",
                        "io.ostraka.node.local..")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("io.ostraka.storage.Batch")
                .as("only the state machine writes the store");
        return Stream.of(
                        reach,
                        cycles,
                        Stream.of(
                                        writers,
                                        onlyPatchesReflectOnRatis(),
                                        onlyWriteUnitsPropose(),
                                        onlyTheRunnerAndPoolsCreateThreads(),
                                        theEngineIgnoresReplicaSetManagement(),
                                        upperLayersIgnoreTheStoredLayout(),
                                        memberIsNotAServiceLocator(),
                                        requirementsAreDeclaredOnce())
                                .map(rule -> DynamicTest.dynamicTest(rule.getDescription(), () -> rule.check(classes))))
                .flatMap(rules -> rules);
    }

    /** Matches each pair of packages once. An ArchUnit rule would match every single dependency, which takes far longer. */
    private DynamicTest only(String library, String... packages) {
        PackageMatcher target = PackageMatcher.of(library);
        PackageMatchers allowed = PackageMatchers.of(packages);
        return DynamicTest.dynamicTest(
                "only " + String.join(", ", packages) + " reach " + library,
                () -> assertThat(dependencies.values().stream()
                                .filter(each -> target.matches(
                                                each.getTargetClass().getPackageName())
                                        && !allowed.test(each.getOriginClass().getPackageName()))
                                .map(Dependency::getDescription))
                        .isEmpty());
    }

    private static ArchRule onlyPatchesReflectOnRatis() {
        return noClasses()
                .that()
                .resideInAPackage("io.ostraka.replication..")
                .and()
                .haveNameNotMatching(RATIS_PATCHES + "[.](PrivateNames|RatisInternals)")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.lang.reflect..", "java.lang.invoke..")
                .as("only RatisInternals reaches the non-public names of Ratis");
    }

    private static ArchRule upperLayersIgnoreTheStoredLayout() {
        return noClasses()
                .that()
                .resideInAnyPackage("io.ostraka.sharding..", "io.ostraka.search..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(
                        "io\\.ostraka\\.storage\\.(Rows|RecordStore|IndexStore|Family|Keys|RecordScan|RecordFetcher)")
                .as("sharding and search read records only through StoredCollection");
    }

    private static ArchRule onlyWriteUnitsPropose() {
        return noClasses()
                .that()
                .resideOutsideOfPackage("io.ostraka.replication..")
                .and()
                .haveNameNotMatching(".*\\.(write\\.(WriteUnit|Proposer)|replicaset\\.SwitchingGroup)")
                .should()
                .callMethodWhere(target(name("propose"))
                        .and(target(owner(assignableTo(ReplicaGroup.class).or(simpleName("Proposer"))))))
                .as("only a write unit proposes changes");
    }

    private static ArchRule onlyTheRunnerAndPoolsCreateThreads() {
        String pools =
                "Async|LocalLog|RecordPrefetcher|RecordFetcher|UninterruptibleCalls|Threads|HttpEndpoint|SearchCodec";
        // These start, watch or stop a JVM, before its runner exists or when the runner may be stuck.
        String lifecycle =
                "Console|FatalExit|SpareCarriers|Watchdog|ClusterController|EmbeddedCluster|ParallelShutdown|TrainingWorkload";
        return noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.ostraka.core.task",
                        "io.ostraka.wire..",
                        "io.ostraka.replication..",
                        "io.ostraka.backup..",
                        "io.ostraka.sync..",
                        "io.ostraka.junit..",
                        "io.ostraka.lab.cli..")
                .and()
                .haveNameNotMatching(".*\\.(" + pools + "|" + lifecycle + ")(\\$.*)?")
                .should()
                .accessTargetWhere(DescribedPredicate.describe("creates a thread", access -> {
                    JavaClass owner = access.getTargetOwner();
                    return owner.isEquivalentTo(Thread.class)
                            ? Set.of("<init>", "ofVirtual", "ofPlatform", "startVirtualThread")
                                    .contains(access.getName())
                            : owner.isEquivalentTo(Executors.class)
                                    || (access.getName().equals("<init>")
                                            && (owner.isAssignableTo(AbstractExecutorService.class)
                                                    || owner.isEquivalentTo(Timer.class)));
                }))
                .as("only the task runner, the network, Raft and a few pools create threads in a server");
    }

    private static ArchRule theEngineIgnoresReplicaSetManagement() {
        return noClasses()
                .that()
                .resideInAPackage("io.ostraka.node..")
                .and()
                .resideOutsideOfPackages("io.ostraka.node.command..", "io.ostraka.node.member")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.ostraka.replicaset")
                .as("only a member's commands and assembly use replica set management");
    }

    private static ArchRule memberIsNotAServiceLocator() {
        String assemblers = "NodeCommands|LocalCommands|MemberSections|ShardServer";

        return noClasses()
                .that()
                .resideInAnyPackage("io.ostraka.node..", "io.ostraka.sharding..")
                .and()
                .resideOutsideOfPackages("..node.member")
                .and()
                .haveNameNotMatching(".*\\.(" + assemblers + ")(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("io.ostraka.node.member.Member")
                .as("classes receive what they use, not Member");
    }

    private static ArchRule requirementsAreDeclaredOnce() {
        return noClasses()
                .that()
                .resideOutsideOfPackages("io.ostraka.command.spec", "io.ostraka.command.dispatch")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "creates requirements",
                        access -> access.getTargetOwner().isEquivalentTo(CommandRequirements.class)
                                && !Set.of("action", "scope", "adminOnly", "internal", "kind")
                                        .contains(access.getName())))
                .as("client commands declare their privileges in command.spec");
    }
}
