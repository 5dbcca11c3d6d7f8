package io.ostraka.server.options;

import java.util.List;

/**
 * One flag of the command line and its key in a file.
 *
 * @param flag the name after {@code --}
 * @param key the path in a YAML file, or empty where there is none
 * @param takes what follows the flag
 * @param treatment what it means here
 * @param programs who knows it
 * @param why the help text, or the reason why the option is ignored or rejected
 */
record Option(String flag, String key, Takes takes, Treatment treatment, Programs programs, String why) {
    boolean isSecret() {
        return flag.endsWith("Password");
    }

    enum Takes {
        NOTHING,
        VALUE,
        /** May be given several times. */
        VALUES
    }

    enum Treatment {
        OBEYED,
        WITHOUT_EFFECT,
        REFUSED
    }

    enum Programs {
        ALL(List.of("mongod", "mongos", "start")),
        MONGOD(List.of("mongod")),
        MONGOS(List.of("mongos")),
        START(List.of("start")),
        MEMBERS(List.of("mongod", "start")),
        ROUTERS(List.of("mongos", "start"));

        private final List<String> names;

        Programs(List<String> names) {
            this.names = names;
        }

        /** {@code init} reads the configuration file of a host. */
        boolean include(String program) {
            return names.contains(program.equals("init") ? "start" : program);
        }

        String text() {
            return this == ALL ? "all" : String.join(", ", names);
        }
    }
}
