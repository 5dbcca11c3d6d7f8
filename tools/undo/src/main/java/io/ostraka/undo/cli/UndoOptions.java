package io.ostraka.undo.cli;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.cli.StorageOptions;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.undo.plan.EqualIds;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Selector;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BSONException;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.DecoderContext;
import org.bson.json.JsonParseException;
import org.bson.json.JsonReader;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code ostraka undo}. */
@Command(
        name = "ostraka undo",
        sortOptions = false,
        usageHelpWidth = 110,
        customSynopsis = {
            "ostraka undo --uri URI --ns NAME [--filter JSON] [--since T] [--until T]",
            "       ostraka undo --uri URI --ns NAME [--filter JSON] --time T [--until T] [--only WHAT] [--apply]",
            "       ostraka undo --uri URI --ns NAME [--filter JSON] --time T --into NAME",
            "       ostraka undo --uri URI --revert DIR [--apply]"
        },
        description =
                "%nUndoes mistaken writes and drops while the deployment keeps running. Without --time, it lists recent DDL operations and writes. Without --apply or --into, it only reports.%n",
        footer = "%nThe exit code is 3 if some documents or indexes were not restored.")
@NullMarked
final class UndoOptions {
    @Option(
            names = "--uri",
            required = true,
            paramLabel = "URI",
            description = "The routers or the replica set, or @FILE to read the URI from a file.")
    String uri = "";

    @Option(
            names = "--ns",
            paramLabel = "NAME",
            description = "A database, or a collection as DATABASE.COLLECTION. Repeatable.")
    List<String> names = new ArrayList<>();

    @Option(
            names = "--filter",
            paramLabel = "JSON",
            description = "Only the documents that match this filter, then or now.")
    @Nullable
    RawDocument filter;

    @Option(names = "--since", paramLabel = "T", description = "List from this time (default: the last hour).")
    @Nullable
    RequestedTime since;

    @Option(
            names = "--time",
            paramLabel = "T",
            description =
                    "Return to this time: one such as 2030-01-31T12:00:00Z, or a cluster time as SECONDS:INCREMENT.")
    @Nullable
    RequestedTime time;

    @Option(
            names = "--until",
            paramLabel = "T",
            description =
                    "Undo only the changes up to this time, and keep the documents that were written again since. Without --time, list up to this time.")
    @Nullable
    RequestedTime until;

    @Option(
            names = "--only",
            paramLabel = "WHAT",
            description =
                    "Undo only one line of the list, and keep all other writes. Copy the value from that line, or select a kind of write as in update:shop.orders.")
    @Nullable
    Selector only;

    @Option(names = "--apply", description = "Write the changes, or resume doing so.")
    boolean apply;

    @Option(
            names = "--into",
            paramLabel = "NAME",
            description = "Write the past state to a new collection, or to another database.")
    @Nullable
    String into;

    @Option(names = "--revert", paramLabel = "DIR", description = "Undo the undo that printed this directory.")
    @Nullable
    Path revert;

    @Option(
            names = "--backup",
            paramLabel = "DIR",
            description = "A backup directory or s3://BUCKET/PREFIX, for what the snapshot history lacks.")
    @Nullable
    String backup;

    @Option(
            names = "--foreign-backup",
            description = "Accept the backup of another deployment, such as the one that this was restored from.")
    boolean foreignBackup;

    @Mixin
    StorageOptions storage = new StorageOptions();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "Save the documents here (default: undo-ID in the current directory, or else in a private temporary one).")
    @Nullable
    Path directory;

    @Option(
            names = "--fixed-shard-keys",
            description =
                    "Assume that no document changed its shard key, so that an equal _id under another key is another document.")
    boolean fixedShardKeys;

    @Option(
            names = "--unique-ids",
            description =
                    "Assume that no _id is reused, so that an equal _id under another shard key is the same document.")
    boolean uniqueIds;

    @Option(names = "--bypassDocumentValidation", description = "Also restore documents that the validator rejects.")
    boolean bypassValidation;

    @Option(
            names = "--rate-limit",
            paramLabel = "MB",
            description = "Megabytes per second to read or write (no limit).")
    double megabytes = Double.POSITIVE_INFINITY;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Print this help.")
    boolean help;

    Scope scope() {
        return only == null ? givenScope() : only.narrow(givenScope());
    }

    private Scope givenScope() {
        return new Scope(names, filter == null ? RawDocument.EMPTY : filter);
    }

    EqualIds equalIds() {
        return uniqueIds ? EqualIds.SAME_DOCUMENT : fixedShardKeys ? EqualIds.DIFFERENT_DOCUMENTS : EqualIds.UNKNOWN;
    }

    /** Returns what is wrong with the combination of options. {@code given} has their names. */
    Optional<String> problem(Set<String> given) {
        if (Double.isNaN(megabytes) || megabytes <= 0) {
            return Optional.of("--rate-limit must be positive");
        }
        if (revert != null) {
            return excluded(
                    given,
                    "--revert excludes %s",
                    "--ns --filter --since --time --until --only --into --backup --foreign-backup --endpoint --encryptionKeyFile --dir --fixed-shard-keys --unique-ids");
        }
        if (uniqueIds && fixedShardKeys) {
            return Optional.of("--unique-ids excludes --fixed-shard-keys");
        }
        if (names.isEmpty()) {
            return Optional.of("give --ns or --revert");
        }
        return Stream.concat(names.stream(), Stream.ofNullable(into))
                .flatMap(name -> invalid(name).stream())
                .findFirst()
                .or(() -> time == null
                        ? excluded(
                                given,
                                "%s needs --time",
                                "--apply --only --into --dir --fixed-shard-keys --unique-ids --bypassDocumentValidation --rate-limit")
                        : excluded(given, "--time excludes %s", "--since"))
                .or(() -> backup == null
                        ? excluded(given, "%s needs --backup", "--foreign-backup --endpoint --encryptionKeyFile")
                        : storage.problem(backup))
                .or(() -> only == null ? Optional.empty() : problemOfOnly(only, given))
                .or(() -> into == null ? Optional.empty() : problemOfInto(into, given));
    }

    private Optional<String> problemOfOnly(Selector selector, Set<String> given) {
        if (!givenScope().isAffectedBy(selector.name())) {
            return Optional.of("--only names " + selector.name() + ", which --ns does not include");
        }
        if (selector.isDrop()) {
            return excluded(given, "--only with a drop excludes %s", "--until --into");
        }
        return until == null
                ? Optional.of("--only needs --until, except for a drop")
                : excluded(given, "--only excludes %s", "--into");
    }

    private Optional<String> problemOfInto(String target, Set<String> given) {
        if (target.contains(".")
                && (scope().names().size() > 1 || !names.getFirst().contains("."))) {
            return Optional.of("--into must name a database, unless --ns names one collection");
        }
        return scope().databases().size() > 1
                ? Optional.of("--into needs the collections of one database")
                : excluded(given, "--into excludes %s", "--until --apply");
    }

    private static Optional<String> excluded(Set<String> given, String message, String options) {
        return Stream.of(options.split(" ", -1))
                .filter(given::contains)
                .findFirst()
                .map(option -> message.replace("%s", option));
    }

    private static Optional<String> invalid(String name) {
        try {
            String namespace =
                    Namespace.parse(name.contains(".") ? name : name + ".any").toString();
            return Catalog.isUserNamespace(namespace)
                    ? Optional.empty()
                    : Optional.of("'" + name + "' belongs to the server, and cannot be undone");
        } catch (CommandException e) {
            return Optional.of("'" + name + "' is neither a database nor a collection");
        }
    }

    static Selector parseSelector(String text) {
        try {
            return Selector.parse(text);
        } catch (IllegalArgumentException e) {
            throw new CommandLine.TypeConversionException(String.valueOf(e.getMessage()));
        }
    }

    static RawDocument parseFilter(String json) {
        try {
            JsonReader reader = new JsonReader(json);
            BsonDocument parsed = new BsonDocumentCodec()
                    .decode(reader, DecoderContext.builder().build());
            if (reader.readBsonType() != BsonType.END_OF_DOCUMENT) {
                throw new CommandLine.TypeConversionException("the filter must be one document");
            }
            var _ = FilterParser.parse(parsed);
            return RawDocument.of(parsed);
        } catch (JsonParseException | BSONException | IllegalArgumentException | CommandException e) {
            throw new CommandLine.TypeConversionException(String.valueOf(e.getMessage()));
        }
    }
}
