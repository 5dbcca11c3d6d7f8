package io.ostraka.query;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Reduces each property's tries to a tenth in the default suite and a third in the long one, but not at full size. JUnit loads it as a service. */
public final class ReducedTries implements AroundPropertyHook {
    private static final int DIVISOR = Boolean.getBoolean("ostraka.long") ? 3 : 10;
    private static final int MIN_TRIES = 25;

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property)
            throws Throwable {
        if (!Boolean.getBoolean("ostraka.full")) {
            PropertyAttributes attributes = context.attributes();
            attributes
                    .tries()
                    .filter(tries -> tries > MIN_TRIES)
                    .ifPresent(tries -> attributes.setTries(Math.max(MIN_TRIES, tries / DIVISOR)));
        }
        return property.execute();
    }
}
