// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the packet filter's nftables table from its sets and from {@link NftRules}. */
final class NftFilterTableBuilder {
  /** The names of the drop counters, one per reason. The metrics page shows the comments. */
  private static final List<String> COUNTERS =
      List.of(
          // The packet would have left the host outside a tunnel.
          "clear_dropped",
          // A node exceeded the rate limit for gossip, reports or pings.
          "flood_dropped",
          // A node created or rekeyed tunnels too often.
          "ike_dropped",
          // The source and the destination may not communicate.
          "pair_dropped",
          // The Service has no usable endpoint.
          "service_dropped",
          // The source address does not belong to the sender.
          "spoof_dropped");

  private NftFilterTableBuilder() {}

  /** Returns the table for planned resources, which may overlap. */
  static NftTable of(@Nullable FixedRules rules, Collection<PacketFilterResource> resources) {
    var elements = new NftElementIndex();
    elements.merge(resources.stream().flatMap(NftFilterElement::of), (_, _) -> {});
    var communities = new CommunityNftSets();
    communities.change(
        List.of(),
        resources.stream()
            .filter(CommunityCidr.class::isInstance)
            .map(CommunityCidr.class::cast)
            .toList());
    return of(rules, elements, communities);
  }

  static NftTable of(
      @Nullable FixedRules rules, NftElementIndex elements, CommunityNftSets communities) {
    var table = NftTable.builder(NftTableName.FILTER);
    var bySet =
        elements
            .elements()
            .collect(
                Collectors.groupingBy(
                    NftFilterElement::setName,
                    Collectors.mapping(NftFilterElement::text, Collectors.toList())));
    COUNTERS.forEach(table::counter);
    for (boolean v6 : List.of(false, true)) {
      var pair = v6 ? "type ipv6_addr . ipv6_addr" : "type ipv4_addr . ipv4_addr";
      for (var set : PacketFilterPrefixSet.values()) {
        // Older versions of nft(8) cannot declare the sets of senders, so only the overlay
        // has them.
        if (!set.listsSenders() || (rules != null && rules.overlay())) {
          var key =
              set.listsSenders()
                  ? "typeof " + set.senderKey(v6)
                  : set.hasPairs() ? pair : NftTable.addressKey(v6);
          var name = set.nftName(v6);
          table
              .set(name, key + "; flags interval")
              .elements(name, bySet.getOrDefault(name, List.of()));
        }
      }
      table.set(
          DroppedTrafficPrefixes.set(v6),
          pair + "; size " + DroppedTrafficPrefixes.MAX_COUNTED + "; flags dynamic");
    }
    communities.addTo(table);
    if (rules != null) {
      NftRules.addTo(table, rules);
    }
    return table.build();
  }
}
