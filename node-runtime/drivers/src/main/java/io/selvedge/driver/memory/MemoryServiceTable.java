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
 * Service rules in memory. Like a kernel it refuses a change that does not fit what it has. Any
 * thread may call.
 */
public final class MemoryServiceTable implements ServiceTable {
    private final Map<Frontend.Entry, List<Frontend.Backend>> standing = new HashMap<>();
    private boolean touched;
    private int failuresLeft;

    /** Where connections go; nowhere when they are refused. */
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
                throw new IOException("it does not have " + frontend);
            }
        }
        for (var frontend : after) {
            if (!frontend.backends().isEmpty()
                    && wanted.put(frontend.entry(), frontend.backends()) != null) {
                throw new IOException("it has another at " + frontend.entry());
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
            throw new IOException("this failure was asked for");
        }
    }

    /** Makes the next changes fail, and do nothing. */
    public synchronized void failNext(int times) {
        failuresLeft = times;
    }

    /** Somebody else takes all away, or the machine is switched off. */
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
