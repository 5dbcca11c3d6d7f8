package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.member.OfflineMember;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.placement.Departures;
import io.ostraka.sharding.placement.LocalPlacements;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** One class changes the state of a shard's collections. */
abstract class PlacementOwnerRules {
    private final JavaClasses classes;

    PlacementOwnerRules(JavaClasses classes) {
        this.classes = classes;
    }

    /** Returns the names of the classes that use one of a type's members. */
    private Stream<String> users(Class<?> type, String... members) {
        Set<String> names = Set.of(members);
        return classes.get(type).getAccessesToSelf().stream()
                .filter(access -> names.contains(access.getName()))
                .map(JavaAccess::getOriginOwner)
                .map(origin -> origin.getName())
                .distinct();
    }

    @Test
    void onlyTheOwnerSetsOwnershipAndDropsCopies() {
        assertThat(users(AtomicWrite.Evaluation.class, "setOwnership", "disown", "promote", "demote"))
                .containsExactly(LocalPlacements.class.getName());
        // A restore drops the replica set's configuration before the member starts.
        assertThat(users(AtomicWrite.Evaluation.class, "drop"))
                .containsExactlyInAnyOrder(LocalPlacements.class.getName(), OfflineMember.class.getName());
    }

    @Test
    void onlyTheOwnerRecordsDepartures() {
        assertThat(users(Departures.class, "record")).containsExactly(LocalPlacements.class.getName());
    }

    /** A collection can also get an ownership when it is created. */
    @Test
    void onlyTheOwnersPackageBuildsAnOwnership() {
        assertThat(users(
                                Ownership.class,
                                "<init>",
                                "block",
                                "commit",
                                "release",
                                "refreshed",
                                "withRetainedKey",
                                "withGlobalIndexes")
                        .filter(name -> !name.equals(Ownership.class.getName())))
                .isNotEmpty()
                .allMatch(name -> name.startsWith(LocalPlacements.class.getPackageName()));
        // The protocol parses the ownership that a resharding's donor reports.
        assertThat(users(Ownership.class, "of").filter(name -> name.startsWith("io.ostraka.sharding.")))
                .allMatch(name -> name.matches("io[.]ostraka[.]sharding[.](placement|protocol)[.].*"));
    }
}
