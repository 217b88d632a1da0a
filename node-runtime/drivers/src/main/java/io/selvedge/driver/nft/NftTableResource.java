// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Digests;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A whole nftables table, which an {@link NftTableDriver} installs. */
public record NftTableResource(NftTable table) implements HostNetworkResource {
  static SortedMap<String, PlannedHostResource<NftTableResource>> planned(
      NftTable table, String why) {
    var resource = new NftTableResource(table);
    var reason = new PlanEntryExplanation(why, List.of());
    return new TreeMap<>(Map.of(resource.key(), new PlannedHostResource<>(resource, reason)));
  }

  @Override
  public String key() {
    return "table " + table.name().shortName() + " " + Digests.sha256Hex(table.script());
  }
}
