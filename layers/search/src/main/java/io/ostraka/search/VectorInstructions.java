package io.ostraka.search;

import io.ostraka.core.log.LogEvent;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import org.apache.lucene.util.VectorUtil;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the JDK's Vector API for Lucene when the first index opens. Naming that incubator module in {@code --add-modules} would print a
 * warning in every command, and keep the startup cache from linking classes. If loading fails, Lucene uses scalar code.
 */
@NullMarked
final class VectorInstructions {
    private static final Logger LOG = LoggerFactory.getLogger(VectorInstructions.class);
    private static final String MODULE = "jdk.incubator.vector";
    private static boolean attempted;

    private VectorInstructions() {}

    /** Must precede any use of a Lucene index, because Lucene chooses its implementation once. Logs that choice. */
    static synchronized void enable() {
        if (attempted) {
            return;
        }
        attempted = true;
        try {
            if (ModuleLayer.boot().findModule(MODULE).isEmpty()) {
                loadModule();
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            LogEvent.log(LOG.atInfo(), 20_008_550, "The Vector API could not be loaded: {reason}", e.toString());
        }

        var lucene = java.util.logging.Logger.getLogger("org.apache.lucene.internal.vectorization");
        Handler handler = new ChoiceLogger();
        lucene.setUseParentHandlers(false);
        lucene.addHandler(handler);
        try {
            var _ = VectorUtil.dotProduct(new float[1], new float[1]);
        } finally {
            lucene.removeHandler(handler);
            lucene.setUseParentHandlers(true);
        }
    }

    /**
     * Loads the module as the JDK does for an agent, and lists it in the boot layer, where Lucene looks for it. The launchers open the two
     * packages that this needs.
     */
    private static void loadModule() throws ReflectiveOperationException {
        Field byName = ModuleLayer.class.getDeclaredField("nameToModule");
        byName.setAccessible(true);
        Map<Object, Object> modules = new HashMap<>((Map<?, ?>) byName.get(ModuleLayer.boot()));
        modules.put(
                MODULE,
                Class.forName("jdk.internal.module.Modules")
                        .getMethod("loadModule", String.class)
                        .invoke(null, MODULE));
        byName.set(ModuleLayer.boot(), Map.copyOf(modules));
    }

    /** Moves Lucene's report from standard error to the server's log. */
    private static final class ChoiceLogger extends Handler {
        @Override
        public void publish(LogRecord report) {
            LogEvent.log(LOG.atInfo(), 20_008_551, "Vector instructions for search: {status}", report.getMessage());
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
