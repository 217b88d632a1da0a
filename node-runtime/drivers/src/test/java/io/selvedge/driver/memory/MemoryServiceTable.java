// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.model.Problem;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link ServiceLoadBalancerTable} for tests and simulation. Like the kernel, it
 * rejects a change that does not match its current content. Thread-safe.
 */
public final class MemoryServiceTable implements ServiceLoadBalancerTable {
  private final Map<ServiceFrontend.MatchKey, List<ServiceFrontend.Backend>> current =
      new HashMap<>();
  private boolean touched;
  private int failuresLeft;

  /**
   * Returns the backends of a Service frontend, or an empty list if connections to the frontend are
   * rejected.
   */
  public synchronized List<ServiceFrontend.Backend> backends(ServiceFrontend.MatchKey entry) {
    return current.getOrDefault(entry, List.of());
  }

  @Override
  public synchronized int sync(ServiceProxyNodeConfig baseConfig, FrontendSource all)
      throws IOException {
    failIfInjected();
    var desired = new HashMap<ServiceFrontend.MatchKey, List<ServiceFrontend.Backend>>();
    all.forEach(frontend -> {
      if (!frontend.backends().isEmpty()) {
        desired.putIfAbsent(frontend.entry(), frontend.backends());
      }
    });
    touched = false;
    return replaceAll(desired);
  }

  @Override
  public synchronized int change(List<ServiceFrontend> before, List<ServiceFrontend> after)
      throws IOException {
    failIfInjected();
    var desired = new HashMap<>(current);
    for (var frontend : before) {
      if (!frontend.backends().isEmpty()
          && !desired.remove(frontend.entry(), frontend.backends())) {
        throw new IOException(
            "cannot remove a frontend that is not in the service table: " + frontend);
      }
    }
    for (var frontend : after) {
      if (!frontend.backends().isEmpty()
          && desired.put(frontend.entry(), frontend.backends()) != null) {
        throw new IOException("the service table already has a frontend at " + frontend.entry());
      }
    }
    return replaceAll(desired);
  }

  @Override
  public synchronized int remove() {
    touched = false;
    return replaceAll(Map.of());
  }

  private int replaceAll(Map<ServiceFrontend.MatchKey, List<ServiceFrontend.Backend>> desired) {
    var entries = new HashSet<>(current.keySet());
    entries.addAll(desired.keySet());
    entries.removeIf(entry -> Objects.equals(current.get(entry), desired.get(entry)));
    current.clear();
    current.putAll(desired);
    return entries.size();
  }

  private void failIfInjected() throws IOException {
    if (failuresLeft > 0) {
      failuresLeft--;
      throw new IOException("injected failure");
    }
  }

  /** Makes the given number of upcoming updates fail without changing the table. */
  public synchronized void failNext(int times) {
    failuresLeft = times;
  }

  /** Simulates the loss of all Service rules, as after a flush by another program or a reboot. */
  public synchronized void drift() {
    current.clear();
    touched = true;
  }

  @Override
  public synchronized boolean isUntouched() {
    return !touched;
  }

  @Override
  public @Nullable Problem conflictingProxy() {
    return null;
  }

  @Override
  public void close() {}
}
