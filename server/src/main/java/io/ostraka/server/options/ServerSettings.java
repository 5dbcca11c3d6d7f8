package io.ostraka.server.options;

import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.script.Scripts;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.storage.BlockCompressor;
import io.ostraka.storage.directory.Stamp;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What {@code mongod} and {@code mongos} were started with, checked.
 *
 * @param role of a {@code mongod}
 * @param bindIps addresses to listen on
 * @param port 0 for any
 * @param dbpath data of a {@code mongod}
 * @param replSet the set of a {@code mongod}
 * @param configdb the config servers, for a {@code mongos}
 * @param logpath where the log goes; empty for standard output
 * @param logappend whether an existing log file is added to, or moved aside
 * @param logRotate {@code rename} or {@code reopen}
 * @param pidfilepath where the process's number is written
 * @param fork whether the program detaches
 * @param maxConns clients' connections at once
 * @param slow what is logged as slow, and profiled
 * @param oplog how much of the oplog is kept
 * @param cacheBytes the size of the storage cache
 * @param verbosity 0 to 5
 * @param parameters {@code setParameter}s, {@code name=value}
 * @param withoutEffect options that were given and mean nothing here, as sentences
 * @param shown the settings as {@code getCmdLineOpts} shows them
 */
public record ServerSettings(
        Role role,
        List<String> bindIps,
        int port,
        Path dbpath,
        Optional<String> replSet,
        Optional<String> configdb,
        Optional<Path> logpath,
        boolean logappend,
        String logRotate,
        Optional<Path> pidfilepath,
        boolean fork,
        boolean upgrade,
        int maxConns,
        SlowSettings slow,
        OplogTruncator.Limits oplog,
        long cacheBytes,
        BlockCompressor compressor,
        int verbosity,
        List<String> parameters,
        List<String> withoutEffect,
        BsonDocument shown,
        Optional<HttpOptions> http,
        SecurityOptions security,
        AssemblyOptions assembly,
        Optional<HostOptions> host) {
    /** What a process is for, and its standard port. */
    public enum Role {
        ALONE(27017),
        SHARD(27018),
        CONFIG(27019),
        ROUTER(27017),
        HOST(27017);

        private final int port;

        Role(int port) {
            this.port = port;
        }
    }

    /** Connections at once, where none is set: what MongoDB takes. */
    public static final int DEFAULT_MAX_CONNECTIONS = 65_536;

    private static final String COMPRESSOR = "wiredTigerCollectionBlockCompressor";

    public ListenAddresses listenAddresses() {
        return new ListenAddresses(bindIps, http);
    }

    /** What was asked for instead of a start. */
    public enum Only {
        NOTHING,
        HELP,
        VERSION,
        OUTPUT_CONFIG,
        SHUTDOWN
    }

    /** Settings, or what else was asked for. */
    public record Parsed(Only only, Optional<ServerSettings> settings, String output) {
        Parsed(Only only, Optional<ServerSettings> settings) {
            this(only, settings, "");
        }
    }

    /**
     * Reads and checks a command line, and the file it names.
     *
     * @throws OptionError for anything that cannot be obeyed
     */
    public static Parsed parse(String program, List<String> arguments) {
        OptionTable table = new OptionTable(program);
        Given given = CommandLine.read(table, arguments);
        if (given.has("help")) {
            return new Parsed(Only.HELP, Optional.empty());
        }
        if (given.has("version")) {
            return new Parsed(Only.VERSION, Optional.empty());
        }
        given.value("config").ifPresent(file -> given.addMissing(SettingsFile.read(table, Path.of(file))));
        if (given.has("outputConfig")) {
            return new Parsed(
                    Only.OUTPUT_CONFIG, Optional.empty(), ConfigPrinter.print(table, given, of(table, given)));
        }
        return new Parsed(given.has("shutdown") ? Only.SHUTDOWN : Only.NOTHING, Optional.of(of(table, given)));
    }

    private static ServerSettings of(OptionTable table, Given given) {
        Role role = role(table, given);
        boolean fork = given.has("fork");
        if (fork && given.value("logpath").isEmpty()) {
            throw new OptionError("--fork needs --logpath: a detached process has no terminal to write to.");
        }
        String rotate = given.value("logRotate").orElse("rename");
        if (!rotate.equals("rename") && !rotate.equals("reopen")) {
            throw new OptionError("--logRotate must be rename or reopen, not '" + rotate + "'.");
        }
        Optional<String> configdb = given.value("configdb");
        if (role == Role.ROUTER) {
            checkConfigdb(configdb);
        }
        for (String parameter : given.values("setParameter")) {
            if (parameter.indexOf('=') <= 0) {
                throw new OptionError("--setParameter takes name=value, not '" + parameter + "'.");
            }
        }
        int port = given.number("port", role.port, 0, 65_535);
        Optional<List<String>> givenIps =
                Optional.of(bindIps(given)).filter(_ -> given.has("bind_ip") || given.has("bind_ip_all"));
        Optional<HostOptions> host = role == Role.HOST
                ? Optional.of(HostOptions.of(given, dbpath(given), port, givenIps))
                : Optional.empty();
        return new ServerSettings(
                role,
                givenIps.or(() -> host.map(HostOptions::defaultBindIps)).orElseGet(() -> bindIps(given)),
                port,
                dbpath(given),
                given.value("replSet").map(set -> set.split("/")[0]),
                configdb,
                given.value("logpath").map(Path::of),
                given.has("logappend"),
                rotate,
                given.value("pidfilepath").map(Path::of),
                fork,
                given.has("upgrade"),
                given.number("maxConns", DEFAULT_MAX_CONNECTIONS, 5, 1_000_000),
                slow(given),
                oplog(given),
                CacheSize.of(given),
                compressor(given),
                given.number("verbose", 0, 0, 5),
                parameters(given),
                withoutEffect(table, given),
                shown(table, given),
                HttpOptions.of(given.value("http-port"), given.value("http-bind-ip"), given.value("http-hosts")),
                new SecurityOptions(given),
                host.isPresent() ? AssemblyOptions.NONE : new AssemblyOptions(given).listeningOn(bindIps(given), port),
                host);
    }

    private static Path dbpath(Given given) {
        Optional<Path> fallback = given.value("defaultDbpath").map(Path::of);
        Path dbpath = given.value("data")
                .or(() -> given.value("dbpath"))
                .map(Path::of)
                .or(() -> fallback)
                .orElse(Path.of("/data/db"));
        if (fallback.filter(Stamp::isIn).isPresent() && !isSameDirectory(fallback.get(), dbpath)) {
            throw new OptionError(
                    given.source("dbpath") + " names " + dbpath + ", but the default directory " + fallback.get()
                            + " holds data. Remove the setting to use that data, or move that directory away.");
        }
        return dbpath;
    }

    private static boolean isSameDirectory(Path first, Path second) {
        try {
            return Files.isSameFile(first, second);
        } catch (IOException missing) {
            return false;
        }
    }

    private static List<String> parameters(Given given) {
        List<String> parameters = new ArrayList<>(given.values("setParameter"));
        if (given.has("localThreshold")) {
            parameters.addFirst("localPingThresholdMs=" + given.number("localThreshold", 0, 0, 999_999_999));
        }
        given.value("redactClientLogData").ifPresent(on -> parameters.addFirst("redactClientLogData=" + on));
        if (given.has("noscripting")) {
            parameters.add("javascriptEnabled=false");
        }
        return parameters;
    }

    private static BlockCompressor compressor(Given given) {
        return given.value(COMPRESSOR)
                .map(name -> BlockCompressor.named(name)
                        .orElseThrow(() -> new OptionError(
                                "--" + COMPRESSOR + " must be none, snappy, zlib or zstd, not '" + name + "'.")))
                .orElse(BlockCompressor.DEFAULT);
    }

    private static OplogTruncator.Limits oplog(Given given) {
        OplogTruncator.Limits size = given.value("oplogSize").isPresent()
                ? OplogTruncator.Limits.ofMegabytes(given.number("oplogSize", 1, 1, Integer.MAX_VALUE))
                : OplogTruncator.Limits.standard(dbpath(given));
        return size.retaining(
                given.value("oplogMinRetentionHours").map(ServerSettings::hours).orElse(0.0));
    }

    private static double hours(String text) {
        try {
            double hours = Double.parseDouble(text);
            if (hours >= 0 && hours <= OplogTruncator.Limits.RETENTION_HOURS_MAX) {
                return hours;
            }
        } catch (NumberFormatException none) {
            // told below
        }
        throw new OptionError("--oplogMinRetentionHours must be a number of hours, not '" + text + "'.");
    }

    private static SlowSettings slow(Given given) {
        return new SlowSettings(
                given.number("slowms", SlowSettings.DEFAULT.millis(), -1, Integer.MAX_VALUE),
                given.value("slowOpSampleRate").map(ServerSettings::rate).orElse(1.0),
                given.value("profile").map(ServerSettings::level).orElse(0),
                given.value("profileFilter").map(ServerSettings::filter));
    }

    private static double rate(String text) {
        try {
            double rate = Double.parseDouble(text);
            if (rate >= 0 && rate <= 1) {
                return rate;
            }
        } catch (NumberFormatException none) {
            // told below
        }
        throw new OptionError("--slowOpSampleRate must be a number from 0 to 1, not '" + text + "'.");
    }

    /** In files the levels have names. */
    private static int level(String text) {
        return switch (text) {
            case "0", "off" -> 0;
            case "1", "slowOp" -> 1;
            case "2", "all" -> 2;
            default ->
                throw new OptionError("--profile must be 0, 1 or 2 (in files off, slowOp or all), not '" + text + "'.");
        };
    }

    private static RawDocument filter(String text) {
        try {
            RawDocument filter = RawDocument.of(BsonDocument.parse(text));
            var _ = Scripts.forbid("a profiler filter", () -> FilterParser.parse(filter));
            return filter;
        } catch (RuntimeException wrong) {
            // The JSON parser reports bad input with several unrelated exception types.
            throw new OptionError(
                    "--profileFilter must be a filter such as '{\"millis\": {\"$gte\": 50}}': " + wrong.getMessage());
        }
    }

    private static Role role(OptionTable table, Given given) {
        if (table.program().equals("mongos")) {
            return Role.ROUTER;
        }
        if (table.program().equals("start")) {
            if (!given.has("data") && !given.has("dbpath")) {
                throw new OptionError("start needs --data DIR, the directory for this host's data.");
            }
            return Role.HOST;
        }
        boolean config = given.has("configsvr");
        boolean shard = given.has("shardsvr");
        if (config && shard) {
            throw new OptionError("--configsvr and --shardsvr are mutually exclusive.");
        }
        if ((config || shard) && given.value("replSet").isEmpty()) {
            throw new OptionError((config ? "--configsvr" : "--shardsvr") + " needs --replSet NAME: "
                    + (config ? "config servers" : "shards") + " are replica sets.");
        }
        return config ? Role.CONFIG : shard ? Role.SHARD : Role.ALONE;
    }

    private static void checkConfigdb(Optional<String> configdb) {
        if (configdb.isEmpty()) {
            throw new OptionError("mongos needs --configdb SET/HOST:PORT, the config servers of the cluster.");
        }
        if (configdb.get().indexOf('/') <= 0) {
            throw new OptionError("--configdb must include the replica set name, as in configReplSet/host:27019, not '"
                    + configdb.get() + "'.");
        }
    }

    private static List<String> bindIps(Given given) {
        if (given.has("bind_ip_all")) {
            return List.of("0.0.0.0");
        }
        List<String> all = new ArrayList<>();
        for (String ip :
                Arrays.asList(given.value("bind_ip").orElse("127.0.0.1").split(","))) {
            if (ip.strip().startsWith("/")) {
                continue; // a Unix socket's path: there are none, which --nounixsocket users expect anyway
            }
            all.add(ip.strip().equals("localhost") ? "127.0.0.1" : ip.strip());
        }
        if (all.isEmpty() || all.contains("")) {
            throw new OptionError("--bind_ip must name addresses, separated by commas.");
        }
        if (given.value("replSet").isPresent() || given.value("configdb").isPresent()) {
            // Other machines know this process by its first address.
            all.sort(Comparator.comparing(HostAddresses::isLoopbackHost));
        }
        return all.stream().distinct().toList();
    }

    private static List<String> withoutEffect(OptionTable table, Given given) {
        List<String> sentences = new ArrayList<>(given.ignored());
        for (String flag : given.flags()) {
            Option option = table.flag(flag).orElseThrow();
            if (option.treatment() == Option.Treatment.WITHOUT_EFFECT) {
                sentences.add("--" + flag + " has no effect here: " + option.why());
            }
        }
        return sentences;
    }

    private static BsonDocument shown(OptionTable table, Given given) {
        BsonDocument shown = new BsonDocument();
        for (String flag : given.flags()) {
            Option option = table.flag(flag).orElseThrow();
            String path = option.key().isEmpty() ? option.flag() : option.key();
            if (path.startsWith("sharding.clusterRole.")) {
                put(shown, "sharding.clusterRole", new BsonString(flag));
            } else if (path.startsWith("security.authorization.")) {
                put(
                        shown,
                        "security.authorization",
                        new BsonString(given.has(flag) == flag.equals("auth") ? "enabled" : "disabled"));
            } else if (flag.equals("noscripting")) {
                put(shown, path, BsonBoolean.valueOf(!given.has(flag)));
            } else if (option.isSecret()) {
                put(shown, path, new BsonString(SecurityOptions.REDACTED));
            } else if (option.takes() == Option.Takes.VALUES && !flag.equals("setParameter")) {
                put(shown, path, new BsonString(String.join(",", given.values(flag))));
            } else if (option.takes() == Option.Takes.VALUES) {
                BsonDocument parameters = new BsonDocument();
                for (String parameter : given.values(flag)) {
                    int equals = parameter.indexOf('=');
                    parameters.put(
                            parameter.substring(0, Math.max(0, equals)),
                            new BsonString(parameter.substring(equals + 1)));
                }
                put(shown, path, parameters);
            } else {
                put(shown, path, value(option, given.value(flag).orElseThrow()));
            }
        }
        return shown;
    }

    private static BsonValue value(Option option, String text) {
        if (option.takes() == Option.Takes.NOTHING) {
            return BsonBoolean.valueOf(!text.equals("false"));
        }
        try {
            return new BsonInt32(Integer.parseInt(text));
        } catch (NumberFormatException e) {
            return new BsonString(text);
        }
    }

    private static void put(BsonDocument in, String path, BsonValue value) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            in.put(path, value);
            return;
        }
        String first = path.substring(0, dot);
        if (!in.isDocument(first)) {
            in.put(first, new BsonDocument());
        }
        put(in.getDocument(first), path.substring(dot + 1), value);
    }
}
