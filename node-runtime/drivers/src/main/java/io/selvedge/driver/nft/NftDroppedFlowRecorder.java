// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Records the connections to selected prefixes whose first packets, in either direction, enter the
 * host's forward chains but do not leave them.
 */
public record NftDroppedFlowRecorder(CommandRunner commands) {
  /**
   * Returns the flows whose last packet was dropped within the past minute. Installs the rules if
   * they are missing or the prefixes have changed.
   */
  public List<Flow> read(Set<Cidr> prefixes) throws IOException {
    var flows = new ArrayList<Flow>();
    try (var nftables = new Nftables(commands)) {
      var table = table(prefixes);
      if (!nftables.isInstalled(table)) {
        nftables.install(table);
      }
      for (var set : table.objects().keySet()) {
        for (var each : nftables.elements(NftTableName.MONITOR, set)) {
          int size = each.key().size() / 2;
          flows.add(
              new Flow(
                  new IpAddress(each.keyPart(0, size)), new IpAddress(each.keyPart(size, size))));
        }
      }
    }
    return flows;
  }

  private static NftTable table(Set<Cidr> prefixes) {
    var table = PacketMonitorNftTable.builder();
    var before = new ArrayList<String>();
    var after = new ArrayList<String>();
    for (boolean v6 : List.of(false, true)) {
      var selected = Cidr.merged(prefixes.stream().filter(each -> each.isV6() == v6).toList());
      if (!selected.isEmpty()) {
        int family = v6 ? 6 : 4;
        table
            .set(
                "stuck" + family,
                "type ipv%d_addr . ipv%1$d_addr; flags dynamic; timeout 1m; size 256"
                    .formatted(family))
            .elements("stuck" + family, List.of());
        var rule =
            NftTable.forFamily("ct original IP daddr %s %s @stuckN { IP saddr . IP daddr }", v6);
        before.add(
            "ct status & assured == 0 "
                + rule.formatted(NftTable.anonymousSet(selected), "update"));
        after.add(rule.formatted(NftTable.anonymousSet(selected), "delete"));
      }
    }
    // The shared postrouting chain would see the addresses after SNAT.
    return table
        .chain("stuck_forward", before)
        .baseChain("stuck_postrouting", "filter hook postrouting priority -400", after)
        .build();
  }
}
