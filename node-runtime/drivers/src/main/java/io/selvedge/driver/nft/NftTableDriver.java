// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reconciles an nftables table by replacing it. Existing connections retain their translations. */
public record NftTableDriver(CommandRunner commands, NftTableName table)
    implements HostConfigDriver<NftTableResource> {
  @Override
  public String name() {
    return "nft";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    return observe(new TreeMap<>());
  }

  @Override
  public List<HostNetworkResource> observe(
      SortedMap<String, PlannedHostResource<NftTableResource>> desired) throws IOException {
    var found = new ArrayList<HostNetworkResource>();
    try (var nftables = new Nftables(commands)) {
      var installed = nftables.read(table);
      if (installed != null) {
        var planned = desired.firstEntry();
        boolean current =
            planned != null && installed.matches(planned.getValue().resource().table());
        found.add(new UnreadableHostResource(current ? planned.getKey() : "unknown rules"));
      }
    }
    return found;
  }

  @Override
  public void apply(HostResourceDiff<NftTableResource> diff) throws IOException {
    try (var nftables = new Nftables(commands)) {
      if (!diff.add().isEmpty()) {
        nftables.replace(diff.add().getFirst().resource().table());
      } else if (!diff.remove().isEmpty()) {
        nftables.delete(table);
      }
    }
  }
}
