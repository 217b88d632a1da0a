// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Digests;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import io.selvedge.plan.PacketFilterResource.LocalPodCidr;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The packet filter that a host loads at boot, before the node agent starts. It allows traffic
 * between local pods and blocks traffic with all peers, until the agent installs the filter that
 * allows the authorized peers.
 *
 * @param script one transaction for {@code nft -f}
 */
public record BootPacketFilter(String script) implements HostNetworkResource {
  /**
   * The types of the filter resources that change only with the fabric settings or with this node's
   * own grant.
   */
  private static final List<Class<?>> BASE_TYPES =
      List.of(
          PacketFilterResource.ClusterCidr.class,
          PacketFilterResource.FabricCidr.class,
          PacketFilterResource.UnallocatedLanOverlap.class,
          PacketFilterResource.LocalPodCidr.class,
          PacketFilterResource.RemoteClusterCidr.class,
          PacketFilterResource.ServiceCidr.class,
          PacketFilterResource.FixedRules.class,
          PacketFilterResource.OverlappingUnderlayPrefix.class);

  /** Derives the boot filter from a plan. Returns an empty map if the plan has no packet filter. */
  public static SortedMap<String, PlannedHostResource<BootPacketFilter>> of(NodeNetworkPlan plan) {
    return of(inputs(plan));
  }

  /** Returns the planned resources that determine the boot filter. */
  static List<PlannedHostResource<PacketFilterResource>> inputs(NodeNetworkPlan plan) {
    var filter = plan.filter();
    var inputs = new ArrayList<PlannedHostResource<PacketFilterResource>>();
    var own = plan.resources(LocalPodCidr.class).stream().map(LocalPodCidr::cidr).toList();
    for (var from : own) {
      own.stream()
          .filter(from::hasFamilyOf)
          .map(to -> filter.get(new AllowedCidrPair(from, to).key()))
          .filter(Objects::nonNull)
          .forEach(inputs::add);
    }
    for (var type : BASE_TYPES) {
      inputs.addAll(NodeNetworkPlan.ofType(filter, type));
    }
    return inputs;
  }

  static SortedMap<String, PlannedHostResource<BootPacketFilter>> of(
      List<PlannedHostResource<PacketFilterResource>> inputs) {
    var resources = inputs.stream().map(PlannedHostResource::resource).toList();
    var boot = new TreeMap<String, PlannedHostResource<BootPacketFilter>>();
    for (var planned : inputs) {
      if (planned.resource() instanceof FixedRules fixed) {
        // The overlay does not exist at boot, and the host's nft may be too old for its
        // sets.
        var atBoot = fixed.overlay() ? fixed.inClusterSet(false, null) : fixed;
        var rules =
            new BootPacketFilter(NftFilterTableBuilder.of(atBoot, resources).replacementScript());
        var reason =
            new PlanEntryExplanation("the host fails closed from boot", planned.reason().records());
        boot.put(rules.key(), new PlannedHostResource<>(rules, reason));
      }
    }
    return boot;
  }

  @Override
  public String key() {
    return "boot filter " + Digests.sha256Hex(script);
  }
}
