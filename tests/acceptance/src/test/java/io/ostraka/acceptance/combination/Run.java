package io.ostraka.acceptance.combination;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.acceptance.simulation.Mutant;
import io.ostraka.acceptance.simulation.SimulatedDeployment;
import io.ostraka.acceptance.support.CheckedModeReport;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Performs steps on a new cluster, and checks all readers after each. Single-use. */
final class Run {
    /** {@code steps} are those that were started. */
    record Outcome(List<Step> steps, Transcript transcript, Optional<Throwable> failure) {
        /** Whether both fail at the same place, which shrinking must preserve. */
        boolean failsLike(Outcome other) {
            return failure.isPresent() && origin().equals(other.origin());
        }

        private Optional<String> origin() {
            return failure.stream()
                    .flatMap(error -> Stream.iterate(error, Objects::nonNull, Throwable::getCause))
                    .flatMap(error -> Arrays.stream(error.getStackTrace()))
                    .map(StackTraceElement::getClassName)
                    .filter(name -> name.startsWith(Run.class.getPackageName()))
                    .findFirst();
        }
    }

    private static final int MAX_COVERING_STEPS = 400;

    private final Setup setup;
    private final Model model;
    private final Transcript transcript = new Transcript();
    private final List<Step> steps = new ArrayList<>();
    private Cluster cluster;
    private Readers readers;

    private Run(Setup setup) {
        this.setup = setup;
        model = new Model(setup.scale());
    }

    /** Draws each step from those that apply to the state that the previous ones left. */
    static Outcome generate(Setup setup, Mutant mutant) {
        return new Run(setup).execute(deploy(setup, mutant), run -> {
            StepGenerator generator = run.open();
            for (int i = 0; i < setup.steps(); i++) {
                run.perform(generator.next(run::applies));
            }
            run.perform(new Step(FinalState.ACTION, Slot.ALL.getFirst(), setup.seed()));
        });
    }

    /** Draws steps until each of the actions has run. Those of their commands that are {@code required} must have succeeded too. */
    static Outcome cover(Setup setup, List<Action> actions, Predicate<String> required) {
        return cover(setup, deploy(setup, Mutant.NONE), actions, required);
    }

    /** Covers the actions on the deployment that {@code deploy} passes to its argument. */
    static Outcome cover(
            Setup setup, Consumer<Consumer<Deployment>> deploy, List<Action> actions, Predicate<String> required) {
        return new Run(setup).execute(deploy, run -> {
            StepGenerator generator = run.open();
            for (List<Action> pending = run.pending(actions, required);
                    !pending.isEmpty();
                    pending = run.pending(actions, required)) {
                assertThat(run.steps.size())
                        .as(
                                "the steps before %s succeed",
                                pending.stream().map(Action::name).toList())
                        .isLessThan(MAX_COVERING_STEPS);
                List<Action> wanted = new ArrayList<>(pending);
                // Some actions need an unsharded collection or a second shard, which the frequent actions rarely
                // provide.
                if (run.steps.size() > MAX_COVERING_STEPS / 2) {
                    wanted.addAll(List.of(ShapeActions.DROP, ShapeActions.CREATE, TopologyActions.ADD_SHARD));
                }
                run.perform(generator.toward(wanted, run::applies));
            }
            run.perform(new Step(FinalState.ACTION, Slot.ALL.getFirst(), setup.seed()));
        });
    }

    /** Performs the first steps, which end with a cluster. Returns the generator for the others. */
    private StepGenerator open() {
        StepGenerator generator = new StepGenerator(setup.seed());
        generator.opening().forEach(this::perform);
        if (setup.startsAsReplicaSet()) {
            for (int i = 0; i < setup.replicaSetSteps(); i++) {
                perform(generator.toward(ReplicaSetStart.ACTIONS, this::applies));
            }
            perform(generator.toward(
                    List.of(ReplicaSetStart.BECOME_SHARD), step -> step.action().equals(ReplicaSetStart.BECOME_SHARD)));
        }
        return generator;
    }

    private List<Action> pending(List<Action> actions, Predicate<String> required) {
        return actions.stream()
                .filter(action -> steps.stream().noneMatch(step -> step.action().equals(action))
                        || !action.commandNames().filter(required).allMatch(transcript.succeeded()::contains))
                .toList();
    }

    /** Performs those of the given steps that apply. */
    static Outcome replay(Setup setup, Mutant mutant, List<Step> steps) {
        return new Run(setup).execute(deploy(setup, mutant), run -> {
            for (Step step : steps) {
                if (run.applies(step)) {
                    run.perform(step);
                }
            }
        });
    }

    private static Consumer<Consumer<Deployment>> deploy(Setup setup, Mutant mutant) {
        return setup.members() == 0
                ? workload -> SimulatedDeployment.run(setup.seed(), mutant, setup.startsAsReplicaSet(), workload)
                : workload -> RealDeployment.run(setup.members(), setup.startsAsReplicaSet(), workload);
    }

    private Outcome execute(Consumer<Consumer<Deployment>> deploy, Consumer<Run> workload) {
        Consumer<Deployment> onDeployment = deployment -> {
            try (Cluster opened = new Cluster(deployment, setup, transcript)) {
                start(opened);
                workload.accept(this);
            }
        };
        try {
            deploy.accept(onDeployment);
            return new Outcome(steps, transcript, Optional.empty());
        } catch (RuntimeException | AssertionError failure) {
            String checks = CheckedModeReport.take();
            return new Outcome(
                    steps, transcript, Optional.of(checks.isEmpty() ? failure : new AssertionError(checks, failure)));
        }
    }

    private void start(Cluster opened) {
        cluster = opened;
        Deployment deployment = cluster.deployment();
        readers = new Readers(cluster, model);
        deployment.replicaSets().forEach(name -> deployment.members(name).forEach(cluster::configure));
        if (cluster.hasRouters()) {
            cluster.configureSharding();
        }
    }

    private Turn turn(Step step) {
        return new Turn(cluster, model, step.slot(), Setup.randomOf(step.seed()));
    }

    private boolean applies(Step step) {
        return (cluster.hasRouters() || ReplicaSetStart.allows(step.action()))
                && (!Residency.applies(cluster) || Residency.allows(step.action()))
                && step.action().applies().test(turn(step));
    }

    private void perform(Step step) {
        steps.add(step);
        if (step.action().equals(FinalState.ACTION)) {
            readers.finishCursors();
        }
        step.action().perform().accept(turn(step));
        readers.check(Setup.randomOf(~step.seed()));
        assertThat(CheckedModeReport.take()).isEmpty();
    }
}
