// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.plan.HostNetworkSettings;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Detects whether the tunnels between given node pairs change during a demo step, checking both
 * ends. Their SA ids and routes must stay the same, and the IPsec driver must not modify them.
 *
 * <p>If a node reports an operation count per tunnel, that count must not increase. Otherwise the
 * node's total IPsec operation count is checked, and it may increase only because of peers outside
 * the given pairs.
 */
final class TunnelChangeDetector {
  private final Lab lab;
  private final Map<String, Set<String>> peers = new TreeMap<>();
  private final Map<String, String> ids = new LinkedHashMap<>();
  private final Map<String, Long> tunnelOperations = new LinkedHashMap<>();
  private final Map<String, Long> driverOperations = new TreeMap<>();
  private final Map<String, String> routes = new TreeMap<>();
  private final Set<String> unrelatedOperations = new LinkedHashSet<>();
  private final Set<String> violations = new LinkedHashSet<>();

  TunnelChangeDetector(Lab lab, Collection<DemoNodePairs.Pair> pairs) {
    this.lab = lab;
    for (var pair : pairs) {
      peers.computeIfAbsent(pair.a(), _ -> new LinkedHashSet<>()).add(pair.b());
      peers.computeIfAbsent(pair.b(), _ -> new LinkedHashSet<>()).add(pair.a());
    }
    poll();
  }

  /**
   * Reads the current state of the tunnels and records any differences from their initial state.
   */
  void poll() {
    peers.forEach((node, others) -> {
      var status = lab.requireStatus(node);
      boolean allReportOperations = true;
      for (var other : others) {
        allReportOperations &= checkTunnel(status, node, other);
      }
      if (!allReportOperations) {
        checkDriver(status, node, others);
      }
      routes(node);
    });
  }

  /**
   * Records a violation if the path, the SA ids or the operation count of one tunnel has changed
   * since the first poll. Returns whether the node reports an operation count for this tunnel.
   */
  private boolean checkTunnel(NodeStatusReply status, String node, String other) {
    var tunnel = status.tunnel(other);
    var key = node + "-" + other;
    var now = tunnel == null ? "no tunnel" : tunnel.path() + " " + tunnel.ids();
    var before = ids.putIfAbsent(key, now);
    if (before != null && !before.equals(now)) {
      violations.add("%s changed from %s to %s".formatted(key, before, now));
    }
    if (tunnel == null || tunnel.operations() < 0) {
      return false;
    }
    var first = tunnelOperations.putIfAbsent(key, tunnel.operations());
    if (first != null && first != tunnel.operations()) {
      violations.add(
          "%s: %d IPsec operations on this tunnel".formatted(key, tunnel.operations() - first));
    }
    return true;
  }

  /**
   * Checks that a node's routes over direct tunnels have not changed. Other routes are ignored,
   * because the route to an unreachable cloud may be withdrawn.
   */
  private void routes(String node) {
    var table = "" + HostNetworkSettings.PATH_TABLE;
    var device = HostNetworkSettings.DIRECT_DEVICE;
    var now = lab.netns(node).run("ip", "route", "show", "table", table, "dev", device).out();
    var before = routes.putIfAbsent(node, now);
    if (before != null && !before.equals(now)) {
      violations.add("the routes of %s changed from %s to %s".formatted(node, before, now));
    }
  }

  private void checkDriver(NodeStatusReply status, String node, Set<String> others) {
    var ipsec = status.operations().get("ipsec");
    if (ipsec == null) {
      violations.add(node + " does not report its IPsec operation count");
      return;
    }
    var before = driverOperations.put(node, ipsec.count());
    if (before == null || before == ipsec.count()) {
      return;
    }
    unrelatedOperations.add("%s: %s".formatted(node, ipsec.lastCause()));
    boolean forOtherPeer =
        lab.fabric().members().keySet().stream()
            .filter(peer -> !peer.equals(node) && !others.contains(peer))
            .anyMatch(ipsec.lastCause()::contains);
    if (!forOtherPeer) {
      violations.add(
          "%s: the IPsec operation count changed from %d to %d, last cause '%s'"
              .formatted(node, before, ipsec.count(), ipsec.lastCause()));
    }
  }

  /**
   * Verifies that no watched tunnel has changed.
   *
   * @throws LabException if there were changes; the message lists them all
   */
  void check() {
    if (!violations.isEmpty()) {
      throw new LabException(
          "tunnels changed unexpectedly:\n    " + String.join("\n    ", violations));
    }
  }

  String summary() {
    return unrelatedOperations.isEmpty()
        ? "no IPsec operations"
        : "IPsec operations only for other peers (" + String.join("; ", unrelatedOperations) + ")";
  }
}
