// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.ServiceBaseConfig;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Port: the rules by which a machine sends connections to services on. Too many to be looked at for
 * each change, so it is told what changes. Its methods block, and are called by one thread at a
 * time; those that change anything give how many operations that took. After an {@link IOException}
 * the caller has it {@link #hold} all.
 */
public interface ServiceTable extends AutoCloseable {
    /** Gives frontends, one after the other. */
    @FunctionalInterface
    interface Frontends {
        void forEach(Consumer<Frontend> taker);
    }

    /** Looks at what the machine has, and does the difference. */
    int hold(ServiceBaseConfig ground, Frontends all) throws IOException;

    /** Does this difference at once, without a look. */
    int change(List<Frontend> before, List<Frontend> after) throws IOException;

    /** Takes all away. */
    int remove() throws IOException;

    /** Whether nothing at all can have happened to it that it did not do itself. */
    boolean isUntouched() throws IOException;

    /**
     * Who else on the machine answers for services, and which of the two comes first; null for
     * nobody.
     */
    @Nullable String rival() throws IOException;

    @Override
    void close();
}
