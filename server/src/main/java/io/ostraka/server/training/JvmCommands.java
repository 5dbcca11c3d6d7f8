package io.ostraka.server.training;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.NullMarked;

/** Runs this JVM's diagnostic commands, as {@code jcmd} would. */
@NullMarked
final class JvmCommands {

    private JvmCommands() {}

    static void run(String command, String... arguments) throws IOException {
        try {
            var _ = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            command,
                            arguments.length == 0 ? new Object[0] : new Object[] {arguments},
                            arguments.length == 0 ? new String[0] : new String[] {String[].class.getName()});
        } catch (JMException e) {
            throw new IOException("This JVM cannot run the diagnostic command " + command, e);
        }
    }
}
