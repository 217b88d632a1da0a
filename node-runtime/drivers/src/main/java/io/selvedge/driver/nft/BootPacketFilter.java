// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Digests;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.FilterResource.AllowedCidrPair;
import io.selvedge.plan.FilterResource.FixedRules;
import io.selvedge.plan.FilterResource.LocalPodCidr;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlanReason;
import io.selvedge.plan.PlannedResource;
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
public record BootPacketFilter(String script) implements HostResource {
  /**
   * The types of the filter resources that change only with the fabric settings or with this node's
   * own grant.
   */
  private static final List<Class<?>> BASE_TYPES =
      List.of(
          FilterResource.ClusterCidr.class,
          FilterResource.FabricCidr.class,
          FilterResource.UnallocatedLanOverlap.class,
          FilterResource.LocalPodCidr.class,
          FilterResource.RemoteClusterCidr.class,
          FilterResource.ServiceCidr.class,
          FilterResource.FixedRules.class,
          FilterResource.OverlappingUnderlayPrefix.class);

  /** Derives the boot filter from a plan. Returns an empty map if the plan has no packet filter. */
  public static SortedMap<String, PlannedResource<BootPacketFilter>> of(Plan plan) {
    return of(inputs(plan));
  }

  /** Returns the planned resources that determine the boot filter. */
  static List<PlannedResource<FilterResource>> inputs(Plan plan) {
    var filter = plan.filter();
    var inputs = new ArrayList<PlannedResource<FilterResource>>();
    var own = plan.resources(LocalPodCidr.class).stream().map(LocalPodCidr::cidr).toList();
    for (var from : own) {
      own.stream()
          .filter(from::hasFamilyOf)
          .map(to -> filter.get(new AllowedCidrPair(from, to).key()))
          .filter(Objects::nonNull)
          .forEach(inputs::add);
    }
    for (var type : BASE_TYPES) {
      inputs.addAll(Plan.ofType(filter, type));
    }
    return inputs;
  }

  static SortedMap<String, PlannedResource<BootPacketFilter>> of(
      List<PlannedResource<FilterResource>> inputs) {
    var resources = inputs.stream().map(PlannedResource::resource).toList();
    var boot = new TreeMap<String, PlannedResource<BootPacketFilter>>();
    for (var planned : inputs) {
      if (planned.resource() instanceof FixedRules fixed) {
        // The overlay does not exist at boot, and the host's nft may be too old for its
        // sets.
        var atBoot = fixed.overlay() ? fixed.inClusterSet(false, null) : fixed;
        var rules =
            new BootPacketFilter(FilterTableBuilder.of(atBoot, resources).replacementScript());
        var reason = new PlanReason("the host fails closed from boot", planned.reason().records());
        boot.put(rules.key(), new PlannedResource<>(rules, reason));
      }
    }
    return boot;
  }

  @Override
  public String key() {
    return "boot filter " + Digests.sha256Hex(script);
  }
}
