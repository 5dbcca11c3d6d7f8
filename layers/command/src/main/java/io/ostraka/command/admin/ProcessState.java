package io.ostraka.command.admin;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.core.operation.Operations;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The parts of a process that authorization inspects. */
@NullMarked
public record ProcessState(Supplier<CommandTable> table, CursorRegistry cursors, Operations operations) {}
