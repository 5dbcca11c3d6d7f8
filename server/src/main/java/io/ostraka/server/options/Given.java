package io.ostraka.server.options;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The options that were given, by flag, wherever they stood. A flag of the command line wins over the same key in a file.
 */
public final class Given {
    private final Map<String, List<String>> values = new LinkedHashMap<>();

    private final Map<String, String> sources = new LinkedHashMap<>();

    private final List<String> ignored = new ArrayList<>();

    /** Warnings about file keys that have no flag and no effect. */
    List<String> ignored() {
        return ignored;
    }

    void setSource(Option option, String source) {
        sources.put(option.flag(), source);
    }

    void add(Option option, String value) {
        List<String> all = values.computeIfAbsent(option.flag(), ignored -> new ArrayList<>());
        if (option.takes() != Option.Takes.VALUES) {
            all.clear();
        }
        all.add(value);
    }

    /** Takes what a file says where the command line says nothing. */
    void addMissing(Given file) {
        if (values.containsKey("bind_ip")) {
            file.values.remove("bind_ip_all");
        }
        if (values.containsKey("auth") || values.containsKey("noauth")) {
            file.values.remove("auth");
            file.values.remove("noauth");
        }
        if (values.containsKey("setParameter")) {
            for (String parameter : file.values("setParameter")) {
                String name = parameter.substring(0, parameter.indexOf('=') + 1);
                if (values("setParameter").stream().noneMatch(own -> own.startsWith(name))) {
                    values.get("setParameter").add(parameter);
                }
            }
        }
        file.values.forEach(values::putIfAbsent);
        ignored.addAll(file.ignored);
        file.sources.forEach(sources::putIfAbsent);
    }

    public boolean has(String flag) {
        return values.containsKey(flag) && !values.get(flag).getLast().equals("false");
    }

    public Optional<String> value(String flag) {
        return Optional.ofNullable(values.get(flag)).map(List::getLast);
    }

    public List<String> values(String flag) {
        return values.getOrDefault(flag, List.of());
    }

    /**
     * A whole number within bounds.
     *
     * @throws OptionError otherwise
     */
    int number(String flag, int otherwise, int min, int max) {
        if (!values.containsKey(flag)) {
            return otherwise;
        }
        String text = values.get(flag).getLast();
        try {
            int number = Integer.parseInt(text.strip());
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException e) {
            throw new OptionError(sources.getOrDefault(flag, "--" + flag) + " must be an integer from " + min + " to "
                    + max + ", not '" + text + "'.");
        }
        throw new OptionError(sources.getOrDefault(flag, "--" + flag) + " must be from " + min + " to " + max + ", not "
                + text + ".");
    }

    /** Returns an option as the user wrote it, for error messages. */
    String source(String flag) {
        return sources.getOrDefault(flag, "--" + flag);
    }

    /** All flags that were given. */
    Iterable<String> flags() {
        return values.keySet();
    }
}
