// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The inputs of the planner that a node observes itself, instead of reading them from records.
 *
 * @param connectors the choice for each connector, by name
 * @param reachable the peers to which the node has a path
 * @param unresponsive the addresses of connectors that do not respond through another CNI plugin
 * @param usage null to plan the tunnels to all permitted peers
 */
public record LocalConditions(
    Map<String, ConnectorChoice> connectors,
    SelectedUplinks uplinks,
    UnderlayPrefixesAndRoutes underlay,
    Set<RecordSubjectId> reachable,
    Set<IpAddress> unresponsive,
    @Nullable PeerUsage usage) {
  public static final LocalConditions UNKNOWN =
      new LocalConditions(
          Map.of(),
          SelectedUplinks.HOST_ROUTES,
          UnderlayPrefixesAndRoutes.UNKNOWN,
          Set.of(),
          Set.of(),
          null);

  boolean isRelayedOnly(RecordSubjectId peer) {
    return usage != null && usage.relayedOnly().contains(peer);
  }

  boolean wants(RecordSubjectId peer) {
    return usage == null || usage.wanted().contains(peer);
  }

  /**
   * Returns the addresses that the node may use, starting with those that a selected uplink or a
   * specific route reaches. NAT64 adds an IPv6 address for an IPv4 address.
   */
  List<IpAddress> usable(List<IpAddress> addresses) {
    var usable = new LinkedHashSet<IpAddress>();
    addresses.stream().filter(underlay::hasSpecificRoute).forEach(usable::add);
    for (var uplink : uplinks.selected()) {
      addresses.stream().filter(uplink.address()::hasFamilyOf).forEach(usable::add);
      var nat64 = uplinks.nat64();
      if (nat64 != null && uplink.address().isV6()) {
        addresses.stream().filter(each -> !each.isV6()).map(nat64::embed).forEach(usable::add);
      }
    }
    if (uplinks.barred().isEmpty()) { // The host's routes could lead to an exhausted uplink.
      usable.addAll(addresses);
    }
    return List.copyOf(usable);
  }

  /** Returns the local address from which to reach an address, or null if the host decides. */
  @Nullable IpAddress source(IpAddress to) {
    return uplinks.managed().isEmpty() || underlay.hasSpecificRoute(to)
        ? null
        : uplinks.selected().stream()
            .map(Uplink::address)
            .filter(to::hasFamilyOf)
            .findFirst()
            .orElse(null);
  }
}
