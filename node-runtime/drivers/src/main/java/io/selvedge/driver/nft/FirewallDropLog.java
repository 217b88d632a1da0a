// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.nft.NftPacketTracer.Drop;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The drops by other programs' firewall rules that the components of a node currently observe. The
 * components raise no fault for them, because the firewall check reports them all as one.
 * Thread-safe.
 */
public final class FirewallDropLog {
  /** The code of the fault that reports the drops. */
  public static final String FAULT = "firewall";

  private final Map<String, List<BlockedTraffic>> byObserver = new ConcurrentHashMap<>();
  private final Runnable onChange;

  /**
   * Traffic that a rule drops.
   *
   * @param example some of the dropped packets, whose string form is shown to the user
   */
  public record BlockedTraffic(RequiredTraffic traffic, Object example, Drop drop) {}

  public FirewallDropLog(Runnable onChange) {
    this.onChange = onChange;
  }

  /** Replaces the drops of one observer. */
  public void set(String observer, List<BlockedTraffic> drops) {
    if (!drops.equals(byObserver.put(observer, drops))) {
      onChange.run();
    }
  }

  public List<BlockedTraffic> all() {
    return byObserver.values().stream().flatMap(List::stream).toList();
  }
}
