// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.hostport.HostPortRestorer;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.driver.pods.HostLocalIpamLeases;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the checks for what tunnel probes do not cover: the host's firewall and routes, hostPorts,
 * the paths to the edges and the API servers, and what new pods and connections need from the host.
 * Each check blocks on its own thread, so a slow check delays no other check. {@link #tick} must be
 * called from one thread, about once per second unless the checks are idle.
 */
public final class HostChecks {
  static final String ROUTES_FAULT = "host-routes";

  /** The delay before the first checks, which lets tunnel setup use the CPU first. */
  private static final long STARTUP_MILLIS = 10_000;

  private static final long LEGACY_POLL_MILLIS = 10_000;

  private final Dependencies deps;
  private final FirewallCheck firewallCheck;

  private final List<HostCheckRunner> runners = new ArrayList<>();
  private final long firstRunAt = MonotonicClock.nowMillis() + STARTUP_MILLIS;
  private final AtomicLong legacyChanges = new AtomicLong();
  private volatile int legacyHash = "".hashCode();
  private long legacyPolledAt = DiagnosisQueue.NEVER;

  /**
   * The dependencies of the checks.
   *
   * @param host runs programs on the node
   * @param pod runs programs in the probe pod
   * @param foreignRules a counter of the firewall and routing rule changes by other programs
   * @param network a counter of the changes to devices, addresses, routes and sysctls
   * @param monitorEvents a counter of the changes and quota notifications of the table that
   *     observes packets
   */
  public record Dependencies(
      CommandRunner host,
      CommandRunner pod,
      LongSupplier foreignRules,
      LongSupplier network,
      LongSupplier monitorEvents,
      FirewallDropLog drops,
      HostPortRestorer hostPorts,
      boolean edge,
      NodeSettings settings,
      NodeStatusRegistry statusRegistry) {}

  public HostChecks(Dependencies deps) {
    this.deps = deps;
    var status = deps.statusRegistry();
    LongSupplier firewall = () -> deps.foreignRules().getAsLong() + legacyChanges.get();

    var gossip = new MissingGossipCheck(status);
    var routes =
        new HostRoutesCheck(
            deps.host(),
            status,
            deps.settings().disabledChecks(),
            () -> firewall.getAsLong() + deps.network().getAsLong(),
            gossip::isMissing);
    firewallCheck = new FirewallCheck(deps, routes::routed, firewall);
    add(RequiredTraffic.GOSSIP.checkName(), gossip);
    add(ROUTES_FAULT, routes);
    add(FirewallDropLog.FAULT, firewallCheck);
    add("host-ports", new HostPortRuleCheck(deps.hostPorts(), firewall, status.problems()));
    add("api-server", new ApiServerCheck());
    add("cloud-cni", new CloudCniCheck(deps.host(), deps.network()));
    add(
        LocalNodeHealth.EDGES_FAULT,
        new CloudToEdgePathCheck(new SocketPinger(deps.host()), status, firewall));

    var settings = deps.settings();
    var services = settings.services();
    var leases = settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK);
    add("conntrack", new ConntrackCheck(services.enabled(), ConntrackUsage::read));
    add("capacity", new CloudNodeCapacityCheck(status));
    add("cni-runtime", new CniRuntimeCheck(settings, services.runtimes()));
    // An administrator may accept the dependency on the cloud, but never an outdated copy.
    boolean accepted = settings.disabledChecks().contains("multus");
    add(
        accepted ? "multus-copy" : "multus",
        new MultusCheck(settings.cniConfDir(), deps.edge() && !accepted));
    add(
        "pod-addresses",
        new PodIpLeakCheck(
            leases,
            new HostLocalIpamLeases(leases, services.runtimes(), services.cniResults()),
            status));
  }

  private void add(String component, PeriodicHostCheck check) {
    if (!deps.settings().disabledChecks().contains(component)) {
      runners.add(
          new HostCheckRunner(
              component,
              check,
              deps.statusRegistry().problems(),
              task -> Thread.ofVirtual().name("check-" + component).start(task),
              MonotonicClock::nowMillis));
    }
  }

  FirewallCheck firewall() {
    return firewallCheck;
  }

  FirewallDropLog drops() {
    return deps.drops();
  }

  /** Starts the checks that are due for the applied plan. Does not block. */
  void tick(NodeNetworkPlan plan) {
    long now = MonotonicClock.nowMillis();
    if (now < firstRunAt) {
      return;
    }
    if (now - legacyPolledAt >= LEGACY_POLL_MILLIS) {
      legacyPolledAt = now;
      Thread.ofVirtual().name("check-legacy").start(this::pollLegacyRules);
    }
    runners.forEach(runner -> runner.tick(plan));
  }

  /** Returns whether {@link #tick} can wait for the given time, unless the host changes. */
  boolean isIdleFor(long millis) {
    return runners.stream().allMatch(runner -> runner.isIdleFor(millis));
  }

  private void pollLegacyRules() {
    int hash =
        Stream.of(false, true)
            .filter(LegacyIptables::hasTables)
            .map(v6 -> LegacyIptables.rules(deps.host(), v6))
            .collect(Collectors.joining())
            .hashCode();
    if (hash != legacyHash) {
      legacyHash = hash;
      legacyChanges.incrementAndGet();
      deps.statusRegistry().notifyChange();
    }
  }
}
