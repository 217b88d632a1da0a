// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.ServiceTable;
import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.ServiceBaseConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link ServiceTable} for tests and simulation. Like the kernel, it rejects a change that does not match its current content. Thread-safe.
 */
public final class MemoryServiceTable implements ServiceTable {
    private final Map<Frontend.Entry, List<Frontend.Backend>> standing = new HashMap<>();
    private boolean touched;
    private int failuresLeft;

    /**
     * Returns the backends of a Service frontend, or an empty list if connections to the frontend are rejected.
     */
    public synchronized List<Frontend.Backend> backends(Frontend.Entry entry) {
        return standing.getOrDefault(entry, List.of());
    }

    @Override
    public synchronized int hold(ServiceBaseConfig ground, Frontends all) throws IOException {
        fail();
        var wanted = new HashMap<Frontend.Entry, List<Frontend.Backend>>();
        all.forEach(frontend -> {
            if (!frontend.backends().isEmpty()) {
                wanted.putIfAbsent(frontend.entry(), frontend.backends());
            }
        });
        touched = false;
        return become(wanted);
    }

    @Override
    public synchronized int change(List<Frontend> before, List<Frontend> after) throws IOException {
        fail();
        var wanted = new HashMap<>(standing);
        for (var frontend : before) {
            if (!frontend.backends().isEmpty()
                    && !wanted.remove(frontend.entry(), frontend.backends())) {
                throw new IOException("cannot remove a frontend that is not in the service table: " + frontend);
            }
        }
        for (var frontend : after) {
            if (!frontend.backends().isEmpty()
                    && wanted.put(frontend.entry(), frontend.backends()) != null) {
                throw new IOException("the service table already has a frontend at " + frontend.entry());
            }
        }
        return become(wanted);
    }

    @Override
    public synchronized int remove() {
        touched = false;
        return become(Map.of());
    }

    private int become(Map<Frontend.Entry, List<Frontend.Backend>> wanted) {
        var entries = new HashSet<>(standing.keySet());
        entries.addAll(wanted.keySet());
        entries.removeIf(entry -> Objects.equals(standing.get(entry), wanted.get(entry)));
        standing.clear();
        standing.putAll(wanted);
        return entries.size();
    }

    private void fail() throws IOException {
        if (failuresLeft > 0) {
            failuresLeft--;
            throw new IOException("injected failure");
        }
    }

    /**
     * Makes the given number of upcoming updates fail without changing the table.
     */
    public synchronized void failNext(int times) {
        failuresLeft = times;
    }

    /**
     * Simulates the loss of all Service rules, as after a flush by another program or a reboot.
     */
    public synchronized void drift() {
        standing.clear();
        touched = true;
    }

    @Override
    public synchronized boolean isUntouched() {
        return !touched;
    }

    @Override
    public @Nullable String rival() {
        return null;
    }

    @Override
    public void close() {}
}
