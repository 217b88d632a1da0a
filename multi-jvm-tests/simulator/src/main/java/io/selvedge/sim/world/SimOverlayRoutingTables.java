// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.plan.OverlayAddressTranslation;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.sim.ike.OverlayPacket;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a simulated kernel's routes and filter elements for the overlay between clusters.
 *
 * @param device whether the overlay device exists
 * @param filtered whether the filter has the rules for the overlay and the control addresses
 * @param inbound the routes for decapsulated packets; empty if no rule selects them
 * @param translation the addresses that the node rewrites; null if there are none
 */
public record SimOverlayRoutingTables(
    boolean device,
    boolean filtered,
    List<Route> outbound,
    List<Route> inbound,
    List<PacketFilterResource.AllowedOverlaySender> senders,
    List<Cidr> remoteCidrs,
    @Nullable OverlayAddressTranslation translation) {

  static SimOverlayRoutingTables of(SimHost host) {
    var ip = host.ip().installed();
    var filter = host.filter().installed();
    return new SimOverlayRoutingTables(
        ip.contains(KernelIpResource.OverlayDevice.BETWEEN_CLUSTERS),
        select(filter, PacketFilterResource.FixedRules.class).stream()
            .anyMatch(PacketFilterResource.FixedRules::overlay),
        overlayRoutes(host.paths().installed()),
        select(ip, Rule.class).stream()
                .anyMatch(rule -> rule.table() == HostNetworkSettings.INBOUND_OVERLAY_TABLE)
            ? overlayRoutes(ip)
            : List.of(),
        select(filter, PacketFilterResource.AllowedOverlaySender.class),
        select(filter, PacketFilterResource.RemoteClusterCidr.class).stream()
            .map(PacketFilterResource.RemoteClusterCidr::cidr)
            .toList(),
        select(filter, PacketFilterResource.FixedRules.class).stream()
            .flatMap(rules -> Stream.ofNullable(rules.translation()))
            .findFirst()
            .orElse(null));
  }

  private static List<Route> overlayRoutes(Collection<KernelIpResource> resources) {
    return select(resources, Route.class).stream()
        .filter(route -> HostNetworkSettings.OVERLAY_DEVICE.equals(route.device()))
        .toList();
  }

  private static <T> List<T> select(Collection<?> resources, Class<T> type) {
    return resources.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the route that encapsulates a packet, or null if the packet is routed as usual. */
  @Nullable Route route(OverlayPacket packet, boolean decapsulated) {
    if (!device
        || (packet.isBetweenControlAddresses()
            && packet.kind() != OverlayPacket.Kind.DIRECT_ECHO)) {
      return null;
    }
    var route = decapsulated ? SimKernelTables.longestMatch(inbound, packet.destination()) : null;
    return route != null ? route : SimKernelTables.longestMatch(outbound, packet.destination());
  }

  /** Returns a packet as the node sends it into the overlay. */
  OverlayPacket encapsulate(OverlayPacket packet) {
    return translation != null && SimHost.anyContains(remoteCidrs, packet.destination())
        ? packet.withAddresses(translation.prefixes()::toExposed)
        : packet;
  }

  /**
   * Returns a packet from the given outer source after decapsulation and translation, or null if it
   * fails the source check.
   */
  @Nullable OverlayPacket decapsulate(IpAddress outerSource, OverlayPacket inner) {
    boolean permitted =
        senders.stream()
            .anyMatch(each ->
                each.sender().equals(outerSource) && each.source().contains(inner.source()));
    var local = device && filtered && permitted ? toLocal(outerSource, inner) : null;
    return local != null
            && (local.isBetweenControlAddresses()
                || SimHost.anyContains(remoteCidrs, local.source())
                || SimHost.anyContains(remoteCidrs, local.destination()))
        ? local
        : null;
  }

  /** Returns the local form of a packet, or null if its sender must not use the packet's form. */
  private @Nullable OverlayPacket toLocal(IpAddress outerSource, OverlayPacket inner) {
    if (translation == null || inner.isBetweenControlAddresses()) {
      return inner;
    }
    var exposed = List.copyOf(translation.exposedPodCidrs());
    var aliased = List.copyOf(translation.prefixes().aliases().values());
    boolean toOwnPods = SimHost.anyContains(exposed, inner.destination());
    if (ClusterSetAdmission.CONTROL_RANGE.contains(outerSource)
        ? !toOwnPods
        : toOwnPods && SimHost.anyContains(aliased, inner.source())) {
      return null;
    }
    return toOwnPods || SimHost.anyContains(exposed, inner.source())
        ? inner.withAddresses(translation.prefixes()::toLocal)
        : inner;
  }
}
