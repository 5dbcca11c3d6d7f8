package io.ostraka.lab.cli;

import io.ostraka.core.Allowed;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.input.ShellJson;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.model.Verification;
import io.ostraka.lab.recipe.Recipe;
import io.ostraka.lab.report.HtmlReport;
import io.ostraka.lab.report.JsonReport;
import io.ostraka.lab.report.TextReport;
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
            "       ostraka lab --recipe NAME [OPTION ...]"
        },
        description = "%nRanks shard keys by simulating a cluster on a sample of documents and queries.%n")
@NullMarked
public final class LabCommand {
    private static final int FAILED = 1;
    private static final int BAD_OPTION = 2;
    private static final long MIN_DEFAULT_BYTES = 100L << 30;
    private static final int MAX_VERIFIED_SHARDS = 32;

    @Mixin
    private InputOptions input = new InputOptions();

    @Option(
            names = "--key",
            paramLabel = "PATTERN",
            description = "Compare only these keys, such as '{customerId: 1, _id: 1}'. Repeatable.")
    private List<ShardKey> keys = new ArrayList<>();

    @Option(names = "--suggest", description = "Add generated candidates to the keys of --key.")
    private boolean suggest;

    @Option(names = "--shards", paramLabel = "N", description = "Shards to plan for (default: ${DEFAULT-VALUE}).")
    private int shards = 4;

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

    @Option(names = "--html", paramLabel = "FILE", description = "Also write an offline page with heat maps.")
    private @Nullable Path html;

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
        int maxShards = verify > 0 ? MAX_VERIFIED_SHARDS : ClusterSettings.MAX_SHARDS;
        if (shards < 2 || shards > maxShards) {
            return Optional.of("--shards must be from 2 to " + maxShards + (verify > 0 ? " with --verify" : ""));
        }
        if (chunkSize < ShardingSettings.MEGABYTE
                || chunkSize > ShardingSettings.MAX_CHUNK_MEGABYTES * ShardingSettings.MEGABYTE) {
            return Optional.of("--chunk-size must be from 1MB to 1GB");
        }
        if (verify < 0) {
            return Optional.of("--verify must not be negative");
        }
        return html == null ? Optional.empty() : outputProblem(html);
    }

    private Optional<String> outputProblem(Path page) {
        if (Files.isDirectory(page) || !Files.isDirectory(page.toAbsolutePath().resolveSibling("."))) {
            return Optional.of("--html: " + page + " is not a file in an existing directory");
        }
        try {
            for (Path file : input.files()) {
                if (Files.exists(page) && Files.exists(file) && Files.isSameFile(page, file)) {
                    return Optional.of("--html would overwrite the input " + file);
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("--html: " + e);
        }
    }

    private void execute(PrintWriter out, ProgressBar progress) {
        Dataset data = input.load(progress);
        Scenario scenario = new Scenario(
                shards,
                size == null ? Math.max(MIN_DEFAULT_BYTES, data.sample().collectionBytes()) : size,
                chunkSize,
                Optional.ofNullable(tenant).or(() -> input.recipe().flatMap(Recipe::tenant)));
        List<ShardKey> given = keys.isEmpty() ? input.recipe().map(Recipe::keys).orElse(List.of()) : keys;
        Analysis analysis =
                Analysis.run(data, scenario, given, suggest || keys.isEmpty(), Optional.ofNullable(time), progress);
        List<Verification> verifications = analysis.candidates().stream()
                .limit(verify)
                .map(candidate -> Verifier.verify(analysis, candidate, progress))
                .toList();
        progress.clear();
        out.print(json ? JsonReport.render(analysis, verifications) : TextReport.render(analysis, verifications));
        out.flush();
        if (html != null) {
            try {
                Files.write(html, HtmlReport.render(analysis, verifications).getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new LabException("cannot write " + html + ": " + e, e);
            }
        }
    }
}
