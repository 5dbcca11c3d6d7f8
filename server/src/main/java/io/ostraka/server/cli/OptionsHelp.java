package io.ostraka.server.cli;

import io.ostraka.server.options.OptionTable;

/** {@code mongod --help} and {@code mongos --help}. */
final class OptionsHelp {
    private OptionsHelp() {}

    static String of(String program) {
        return "Usage: " + (program.equals("start") ? "ostraka start --data DIR" : program)
                + " [--flag value | --flag=value | -f FILE ...]\n\nOptions:\n"
                + String.join(
                        "\n",
                        new OptionTable(program)
                                .obeyed().stream().map(flag -> "  --" + flag).toList())
                + "\n\nOther MongoDB 8.0 options are either ignored with a warning\n"
                + "or rejected. docs/reference/options.md lists them all.\n";
    }
}
