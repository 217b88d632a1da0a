// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

import io.selvedge.driver.Driver;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Resource;
import java.io.IOException;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A simulated driver for one kernel subsystem, such as routes or the packet filter. Installed resources survive a crash of the node agent. As in the real kernel, a path route replaces an existing route to the same prefix.
 */
public final class KernelPart<R extends Resource> implements Driver<R> {
    private final String name;
    private final InjectedFaults faults;
    private final TreeMap<String, R> standing = new TreeMap<>();
    private long changes;

    public KernelPart(String name, InjectedFaults faults) {
        this.name = name;
        this.faults = faults;
    }

    @Override
    public String name() {
        return name;
    }

    public InjectedFaults faults() {
        return faults;
    }

    /**
     * Returns the installed resources, sorted by key.
     */
    public Collection<R> standing() {
        return standing.values();
    }

    /**
     * Returns a counter that increases whenever a resource is added or removed.
     */
    public long changes() {
        return changes;
    }

    /**
     * Removes all installed resources, as happens when the host is powered off.
     */
    public void clear() {
        standing.clear();
        changes++;
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        faults.observing();
        return new TreeSet<>(standing.keySet());
    }

    @Override
    public void apply(Diff<R> diff) throws IOException {
        int doable = faults.doable(diff.size());
        for (var planned : diff.add()) {
            if (doable-- <= 0) {
                break;
            }
            faults.step();
            add(planned.resource());
        }
        for (var key : diff.remove()) {
            if (doable-- <= 0) {
                break;
            }
            faults.step();
            changes++;
            standing.remove(key);
        }
        faults.done(diff.size(), () -> holds(diff));
    }

    private boolean holds(Diff<R> diff) {
        return diff.add().stream()
                        .allMatch(planned -> standing.containsKey(planned.resource().key()))
                && diff.remove().stream().noneMatch(standing::containsKey);
    }

    private void add(R resource) {
        changes++;
        if (resource instanceof IpResource.PathRoute route) {
            standing.values()
                    .removeIf(held ->
                            held instanceof IpResource.PathRoute(var to, _, _, _)
                                    && to.equals(route.to()));
        }
        standing.put(resource.key(), resource);
    }
}
