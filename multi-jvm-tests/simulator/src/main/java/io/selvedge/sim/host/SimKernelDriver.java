// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource.Route;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * A simulated driver for one kernel subsystem, such as routes or the packet filter. Installed
 * resources survive a crash of the node agent. As in the real kernel, adding a route replaces an
 * existing route with the same identity.
 */
public final class SimKernelDriver<R extends HostNetworkResource> implements HostConfigDriver<R> {
  private final String name;
  private final InjectedDriverFaults faults;
  private final TreeMap<String, R> installed = new TreeMap<>();
  private long changes;
  private boolean partial;

  public SimKernelDriver(String name, InjectedDriverFaults faults) {
    this.name = name;
    this.faults = faults;
  }

  @Override
  public String name() {
    return name;
  }

  public InjectedDriverFaults faults() {
    return faults;
  }

  /** Returns the installed resources, sorted by key. */
  public Collection<R> installed() {
    return installed.values();
  }

  /** Returns a counter that increases whenever a resource is added or removed. */
  public long changes() {
    return changes;
  }

  /** Returns whether the last change was interrupted. */
  public boolean isPartlyApplied() {
    return partial;
  }

  /** Removes all installed resources, as happens when the host is powered off. */
  public void clear() {
    installed.clear();
    changes++;
  }

  @Override
  public List<R> observe() throws IOException {
    faults.beforeObserve();
    return List.copyOf(installed.values());
  }

  @Override
  public void apply(HostResourceDiff<R> diff) throws IOException {
    int remaining = faults.startChange(diff.size());
    partial = true;
    for (var planned : diff.add()) {
      if (remaining-- <= 0) {
        break;
      }
      faults.step();
      add(planned.resource());
    }
    for (var removed : diff.remove()) {
      if (remaining-- <= 0) {
        break;
      }
      faults.step();
      changes++;
      installed.remove(removed.key());
    }
    partial = !isApplied(diff);
    faults.finishChange(diff.size(), () -> isApplied(diff));
  }

  private boolean isApplied(HostResourceDiff<R> diff) {
    return diff.add().stream().allMatch(planned -> installed.containsKey(planned.resource().key()))
        && diff.remove().stream().noneMatch(each -> installed.containsKey(each.key()));
  }

  private void add(R resource) {
    changes++;
    if (resource instanceof Route route) {
      installed
          .values()
          .removeIf(existing ->
              existing instanceof Route other
                  && other.to().equals(route.to())
                  && other.identity().equals(route.identity()));
    }
    installed.put(resource.key(), resource);
  }
}
