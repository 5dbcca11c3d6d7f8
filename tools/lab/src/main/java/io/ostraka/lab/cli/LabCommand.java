package io.ostraka.lab.cli;

import io.ostraka.core.Allowed;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.input.DatabaseSample;
import io.ostraka.lab.input.ShellJson;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.model.TimeSpan;
import io.ostraka.lab.plan.DatabasePlanner;
import io.ostraka.lab.recipe.Recipe;
import io.ostraka.lab.report.HtmlPage;
import io.ostraka.lab.report.KeyReport;
import io.ostraka.lab.report.PlanReport;
import io.ostraka.lab.report.Report;
import io.ostraka.lab.report.TextPage;
import io.ostraka.lab.verify.Verifier;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.Spelling;
import io.ostraka.server.process.Carriers;
import io.ostraka.sharding.config.services.ShardingSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.json.JsonParseException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code ostraka lab} program. */
@Command(
        name = "ostraka lab",
        sortOptions = false,
        usageHelpWidth = 110,
        customSynopsis = {
            "ostraka lab --uri URI --collection DB.NAME [OPTION ...]",
            "       ostraka lab --documents FILE [--queries FILE ...] [OPTION ...]",
            "       ostraka lab --database NAME (--uri URI | --dump DIRECTORY) [--queries FILE ...] [OPTION ...]",
            "       ostraka lab --recipe NAME [OPTION ...]"
        },
        description = "%nRanks shard keys by simulating a cluster on a sample of documents and queries.%n")
@NullMarked
public final class LabCommand {
    private static final int FAILED = 1;
    private static final int BAD_OPTION = 2;
    private static final long MIN_DEFAULT_BYTES = 100L << 30;
    private static final int MAX_VERIFIED_SHARDS = 32;
    private static final int DEFAULT_SHARDS = 4;

    @Mixin
    private InputOptions input = new InputOptions();

    @Option(
            names = "--key",
            paramLabel = "PATTERN",
            description = "Compare only these keys, such as '{customerId: 1, _id: 1}'. Repeatable.")
    private List<ShardKey> keys = new ArrayList<>();

    @Option(names = "--suggest", description = "Add generated candidates to the keys of --key.")
    private boolean suggest;

    @Option(
            names = "--shards",
            paramLabel = "N",
            description = "Shards to plan for (default: those of the cluster at --uri, else 4).")
    private @Nullable Integer shards;

    @Option(
            names = "--target",
            paramLabel = "PRODUCT",
            description = "Use only the features of ostraka or mongodb (default: the server at --uri, else ostraka).")
    private @Nullable Product target;

    @Option(
            names = "--zone-by",
            paramLabel = "FIELD",
            description = "With --database, keep each value of this field in a zone of its own.")
    private @Nullable FieldPath zoneField;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            description = "Projected size (default: the current size, but at least 100GB).")
    private @Nullable Long size;

    @Option(names = "--chunk-size", paramLabel = "SIZE", description = "Chunk size (default: 128MB).")
    private Long chunkSize = ShardingSettings.DEFAULT_CHUNK_BYTES;

    @Option(
            names = "--tenant",
            paramLabel = "FIELD",
            description = "Report the share of this field's values that a lost shard affects.")
    private @Nullable FieldPath tenant;

    @Option(
            names = "--time",
            paramLabel = "FIELD",
            description = "The field that gives the insertion order (default: inferred).")
    private @Nullable FieldPath time;

    @Option(
            names = "--verify",
            paramLabel = "N",
            arity = "0..1",
            fallbackValue = "2",
            description = "Check the best N keys (default: 2) on an embedded cluster.")
    private int verify;

    @Option(names = "--json", description = "Print JSON instead of text.")
    private boolean json;

    @Option(names = "--html", paramLabel = "FILE", description = "Also write an offline page with charts.")
    private @Nullable Path html;

    @Option(
            names = "--script",
            paramLabel = "FILE",
            description = "Also write the recommended commands as a mongosh script.")
    private @Nullable Path script;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Print this help.")
    private boolean help;

    private LabCommand() {}

    @Allowed("the entry point owns the standard streams")
    public static void main(String[] arguments) {
        Carriers.raise();
        ServerLog log = ServerLog.quiet(System.err);
        int code = run(
                List.of(arguments),
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                Boolean.getBoolean("ostraka.terminal"));
        log.close();
        System.exit(code);
    }

    /** Runs the lab and returns its exit code. {@code terminal} says whether {@code err} can redraw a line. */
    public static int run(List<String> arguments, PrintWriter out, PrintWriter err, boolean terminal) {
        LabCommand command = new LabCommand();
        ProgressBar progress = new ProgressBar(err, terminal);
        CommandLine parser = new CommandLine(command)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExpandAtFiles(false)
                .registerConverter(ShardKey.class, converter(text -> ShardKey.parse(ShellJson.parse(text))))
                .registerConverter(BsonDocument.class, converter(ShellJson::parse))
                .registerConverter(Namespace.class, converter(Namespace::parse))
                .registerConverter(FieldPath.class, converter(FieldPath::of))
                .registerConverter(TimeSpan.class, converter(TimeSpan::parse))
                .registerConverter(Long.class, converter(Formats::parseBytes));
        try {
            parser.parseArgs(arguments.toArray(String[]::new));
            if (command.help) {
                parser.usage(out);
                return 0;
            }
            Optional<String> problem = command.input.problem().or(command::problem);
            if (problem.isPresent()) {
                throw new CommandLine.ParameterException(parser, problem.get());
            }
            command.execute(out, progress);
            return 0;
        } catch (CommandLine.ParameterException e) {
            String hint = Spelling.suggestOption(
                    arguments, parser.getCommandSpec().optionsMap().keySet());
            progress.println("ostraka lab: " + e.getMessage() + (hint.isEmpty() ? "" : "." + hint)
                    + "\nRun 'ostraka lab --help' for the options.");
            return BAD_OPTION;
        } catch (LabException | CommandException e) {
            progress.println("ostraka lab: " + e.getMessage());
            return FAILED;
        }
    }

    private static <T> CommandLine.ITypeConverter<T> converter(Function<String, T> parse) {
        return text -> {
            try {
                return parse.apply(text);
            } catch (JsonParseException e) {
                throw new CommandLine.TypeConversionException(
                        "'" + text + "' is not a pattern such as '{a: 1, b: \"hashed\"}'");
            } catch (LabException | CommandException e) {
                throw new CommandLine.TypeConversionException(e.getMessage());
            }
        };
    }

    private Optional<String> problem() {
        if (shards != null && (shards < 2 || shards > maxShards())) {
            return Optional.of("--shards must be from 2 to " + maxShards() + (verify > 0 ? " with --verify" : ""));
        }
        if (input.isDatabase() && (!keys.isEmpty() || suggest || verify > 0)) {
            return Optional.of("--key, --suggest and --verify apply to one collection and exclude --database");
        }
        if (zoneField != null && !input.isDatabase()) {
            return Optional.of("--zone-by needs --database");
        }
        if (html != null && html.equals(script)) {
            return Optional.of("--html and --script name the same file");
        }
        if (chunkSize < ShardingSettings.MEGABYTE
                || chunkSize > ShardingSettings.MAX_CHUNK_MEGABYTES * ShardingSettings.MEGABYTE) {
            return Optional.of("--chunk-size must be from 1MB to 1GB");
        }
        if (verify < 0) {
            return Optional.of("--verify must not be negative");
        }
        return Optional.ofNullable(html)
                .flatMap(file -> outputProblem("--html", file))
                .or(() -> Optional.ofNullable(script).flatMap(file -> outputProblem("--script", file)));
    }

    private int maxShards() {
        return verify > 0 ? MAX_VERIFIED_SHARDS : ClusterSettings.MAX_SHARDS;
    }

    private Optional<String> outputProblem(String option, Path page) {
        if (Files.isDirectory(page) || !Files.isDirectory(page.toAbsolutePath().resolveSibling("."))) {
            return Optional.of(option + ": " + page + " is not a file in an existing directory");
        }
        try {
            for (Path file : input.files()) {
                if (Files.exists(page) && Files.exists(file) && Files.isSameFile(page, file)) {
                    return Optional.of(option + " would overwrite the input " + file);
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(option + ": " + e);
        }
    }

    private void execute(PrintWriter out, ProgressBar progress) {
        Report report = input.isDatabase() ? planDatabase(progress) : rankKeys(progress);
        progress.clear();
        if (json) {
            report.inputWarnings().forEach(warning -> progress.println("Warning: " + warning));
        }
        out.print(json ? report.json() : TextPage.render(report));
        out.flush();
        if (html != null) {
            write(html, HtmlPage.render(report));
        }
        if (script != null) {
            write(script, String.join("\n", report.script()) + "\n");
        }
    }

    private Scenario scenario(long currentBytes) {
        int planned = Objects.requireNonNullElse(
                shards, Math.min(maxShards(), input.liveShards().orElse(DEFAULT_SHARDS)));
        return new Scenario(
                planned,
                input.liveShards().orElse(planned),
                size == null ? Math.max(MIN_DEFAULT_BYTES, currentBytes) : size,
                chunkSize,
                Optional.ofNullable(tenant).or(() -> input.recipe().flatMap(Recipe::tenant)),
                Objects.requireNonNullElse(target, input.product()));
    }

    private Report planDatabase(ProgressBar progress) {
        DatabaseSample sample = input.loadDatabase(progress);
        return new PlanReport(DatabasePlanner.plan(
                sample, scenario(sample.bytes()), Optional.ofNullable(time), Optional.ofNullable(zoneField), progress));
    }

    private Report rankKeys(ProgressBar progress) {
        Dataset data = input.load(progress);
        List<ShardKey> given = keys.isEmpty() ? input.recipe().map(Recipe::keys).orElse(List.of()) : keys;
        Analysis analysis = Analysis.run(
                data,
                scenario(data.sample().collectionBytes()),
                new Analysis.Options(
                        given, suggest || keys.isEmpty(), Optional.ofNullable(time), Analysis.MAX_PARALLEL),
                progress);
        return new KeyReport(
                analysis,
                analysis.candidates().stream()
                        .limit(verify)
                        .map(candidate -> Verifier.verify(analysis, candidate, progress))
                        .toList());
    }

    private static void write(Path file, String text) {
        try {
            Files.write(file, text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new LabException("cannot write " + file + ": " + e, e);
        }
    }
}
