// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import java.io.IOException;
import java.util.List;
import java.util.TreeMap;

/**
 * An in-memory fake {@link HostConfigDriver} for any kind of resource. Tests can inject failures in
 * advance. A failing apply performs half of its additions before it throws, to simulate a partial
 * update of a real host. Thread-safe.
 */
public final class MemoryDriver<R extends HostNetworkResource> implements HostConfigDriver<R> {
  private final String name;
  private final TreeMap<String, R> installed = new TreeMap<>();
  private int failuresLeft;
  private int operations;

  public MemoryDriver(String name) {
    this.name = name;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public synchronized List<R> observe() {
    return List.copyOf(installed.values());
  }

  @Override
  public synchronized void apply(HostResourceDiff<R> diff) throws IOException {
    int additions = diff.add().size();
    boolean fails = failuresLeft > 0;
    for (var planned : diff.add().subList(0, fails ? additions / 2 : additions)) {
      installed.put(planned.resource().key(), planned.resource());
      operations++;
    }
    if (fails) {
      failuresLeft--;
      throw new IOException(name + ": injected failure; apply again");
    }
    diff.remove().forEach(each -> installed.remove(each.key()));
    operations += diff.remove().size();
  }

  /** Makes the next {@code times} calls of {@link #apply} fail halfway. */
  public synchronized void failNext(int times) {
    failuresLeft = times;
  }

  /** Removes a resource, as another program might. */
  public synchronized void drift(R resource) {
    installed.remove(resource.key());
  }

  /** Returns the total number of resources added and removed so far. */
  public synchronized int operations() {
    return operations;
  }
}
