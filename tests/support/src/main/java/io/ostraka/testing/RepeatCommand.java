package io.ostraka.testing;

import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/** Prints the command that repeats a failed test. JUnit loads it as a service. */
@NullMarked
public final class RepeatCommand implements TestExecutionListener {
    private final Consumer<String> output;
    private volatile @Nullable TestPlan plan;

    public RepeatCommand() {
        // build-support/test-summary.sh finds the lines by this prefix.
        this(command -> System.out.println("Repeat with: " + command));
    }

    public RepeatCommand(Consumer<String> output) {
        this.output = output;
    }

    @Override
    public void testPlanExecutionStarted(TestPlan testPlan) {
        plan = testPlan;
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            commandFor(test).ifPresent(output);
        }
    }

    /** A dynamic test has no method of its own, so it is repeated with the others of its factory. */
    private Optional<String> commandFor(TestIdentifier test) {
        return switch (test.getSource().orElse(null)) {
            case MethodSource method -> Optional.of(command(method.getClassName(), "#" + method.getMethodName()));
            case ClassSource type -> Optional.of(command(type.getClassName(), ""));
            case null, default ->
                Optional.ofNullable(plan).flatMap(all -> all.getParent(test)).flatMap(this::commandFor);
        };
    }

    private static String command(String className, String method) {
        String outermost = Seeds.outermost(className);
        StringBuilder command = new StringBuilder("./ostraka test ")
                .append(outermost.substring(outermost.lastIndexOf('.') + 1))
                .append(outermost.equals(className) ? method : "");
        Seeds.takeSeedOf(outermost).ifPresent(seed -> command.append(" --seed ").append(seed));
        String reference = System.getProperty("ostraka.reference");
        if (reference != null) {
            command.append(" --reference '")
                    .append(reference.replace("'", "'\\''"))
                    .append('\'');
        }
        if (Boolean.getBoolean("ostraka.long")) {
            command.append(" --long");
        }
        if (Boolean.getBoolean("ostraka.full")) {
            command.append(" -Dostraka.full=true");
        }
        return command.toString();
    }
}
