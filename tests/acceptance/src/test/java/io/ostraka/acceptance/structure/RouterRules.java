package io.ostraka.acceptance.structure;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import org.junit.jupiter.api.Test;

/** Keeps the routing of reads and writes in the planner and its executors. */
abstract class RouterRules {
    private final JavaClasses classes;

    RouterRules(JavaClasses classes) {
        this.classes = classes;
    }

    private static final String COMMANDS =
            "(Find|Count|Distinct|Aggregate|FindAndModify|Explain)OnCluster|WriteCommands|PipelineRunner";

    @Test
    void noReadOrWriteCommandAddsShardVersions() {
        String executors = "PlanExecutor|GlobalIndexLookup|ShardBatch|Picker|IdPicker|UpsertedIds";
        String indexAndKeyMaintenance =
                "CrossShardStatement|EntryWriter|IndexedMultiWrite|WriteFence|IdValidation|RoutedIndexWorker";
        // OutputOnCluster creates the temporary collection of $out.
        String catalogCommands = "AnalyzerOnCluster|CollectionCommands|GlobalIndexValidation|IndexCommands"
                + "|ListedCollections|OutputOnCluster|RouterCommands|StatsCommands";
        noClasses()
                .that()
                .resideInAPackage("io.ostraka.router..")
                .and()
                .haveNameNotMatching(named(String.join("|", executors, indexAndKeyMaintenance, catalogCommands)))
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "adds shard versions",
                        access -> access.getTargetOwner().isEquivalentTo(Routing.class)
                                && access.getName().equals("addVersions")))
                .check(classes);
    }

    @Test
    void readAndWriteCommandsDoNotRoute() {
        noClasses()
                .that()
                .haveNameMatching(named(COMMANDS))
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(ClusterServices.class, RoutingCache.class)
                .orShould()
                .dependOnClassesThat()
                .resideInAPackage("io.ostraka.router.target")
                .check(classes);
    }

    @Test
    void thePlannerContactsNoOtherProcess() {
        noClasses()
                .that()
                .resideInAPackage("io.ostraka.router.plan")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.ostraka.router.gather", "io.ostraka.router.remote")
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(RoutingCache.class)
                .check(classes);
    }

    private static String named(String simpleNames) {
        return "io\\.ostraka\\.router\\..*\\.(" + simpleNames + ")(\\$.*)?";
    }
}
