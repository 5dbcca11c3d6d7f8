package io.ostraka.sync.cli;

import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.check.CommandCheck;
import io.ostraka.sync.check.Findings;
import io.ostraka.sync.check.Preflight;
import io.ostraka.sync.check.TargetTrial;
import io.ostraka.sync.check.Trial;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.transfer.Sides;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of {@code ostraka sync check}. */
@Command(
        name = "ostraka sync check",
        description = "Reports what would not work. Writes only to a scratch database on the target, which it removes.")
@NullMarked
final class CheckCommand extends PairCommand {
    private static final int MAX_TRIAL_PORT = 65_533;

    @Option(names = "--log", paramLabel = "FILE", description = "Check the commands in this mongod or mongos log.")
    List<Path> logs = new ArrayList<>();

    @Option(names = "--profile", description = "Check the commands that the source's profiler has recorded.")
    boolean profile;

    @Option(
            names = "--trial-port",
            paramLabel = "PORT",
            description =
                    "The first of three loopback ports for the temporary cluster that runs these commands (free ports).")
    int trialPort;

    @Option(names = "--allow-writable-target", description = ALLOW_WRITABLE)
    boolean allowWritable;

    @Override
    PaceOptions pace() {
        return new PaceOptions();
    }

    @Override
    boolean run(Sides sides, Scope scope) {
        boolean commands = profile || !logs.isEmpty();
        if ((commands || trialPort != 0) && !sides.target().isOstraka()) {
            throw new SyncException("--log, --profile and --trial-port need an Ostraka target.");
        }
        if (trialPort < 0 || trialPort > MAX_TRIAL_PORT) {
            throw new SyncException("--trial-port must be between 0 and " + MAX_TRIAL_PORT + ".");
        }
        Findings findings = new Findings(sides.output());
        Optional<Job> job = sides.job(scope);
        job.flatMap(Job::endReason).ifPresent(findings::error);
        Collection<Definition> wanted = new Preflight(sides, findings)
                .run(job.map(Job::scope).orElse(scope), allowWritable)
                .values();
        sides.workers().retryStep(() -> new TargetTrial(sides, findings).tryWithDocuments(wanted));
        if (commands) {
            try (Trial trial = new Trial(trialPort, findings)) {
                wanted.forEach(trial::create);
                CommandCheck check = trial.commands();
                logs.forEach(check::readLog);
                if (profile) {
                    check.readProfiler(sides.source());
                }
                check.report(sides.output());
            }
        }
        return findings.summarize();
    }
}
