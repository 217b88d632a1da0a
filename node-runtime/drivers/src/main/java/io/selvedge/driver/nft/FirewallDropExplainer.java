// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import org.jspecify.annotations.Nullable;

/** Describes the firewall that drops packets on this host, with a command that allows them. */
public record FirewallDropExplainer(CommandRunner host) {
  /**
   * Describes a drop by any firewall.
   *
   * @param packets the subject of the sentence, in the plural
   */
  public static Problem dropped(String packets, Object firewall, String fix) {
    return Problem.error("%s are dropped on this host by %s".formatted(packets, firewall), fix);
  }

  /**
   * Explains the drop of packets between two prefixes by the traced rule, or else by
   * iptables-legacy, which a trace does not show. Returns null if neither can be the cause.
   *
   * @param forwarded whether the host forwards the packets; if not, {@code local} is its address
   */
  public @Nullable Problem explain(
      String packets, @Nullable Drop traced, Cidr remote, Cidr local, boolean forwarded) {
    if (traced != null) {
      return byRule(packets, traced, remote, local);
    }
    if (!LegacyIptables.mayDrop(host, local.isV6())) {
      return null;
    }
    return dropped(
        packets,
        "iptables-legacy",
        "to allow them in both directions, run: %1$s -I %2$s -s %4$s -d %5$s -j ACCEPT; %1$s -I %3$s -s %5$s -d %4$s -j ACCEPT"
            .formatted(
                local.isV6() ? "ip6tables-legacy" : "iptables-legacy",
                forwarded ? "FORWARD" : "INPUT",
                forwarded ? "FORWARD" : "OUTPUT",
                remote,
                local));
  }

  /** Describes a traced drop of packets between two prefixes. */
  public static Problem byRule(String packets, Drop drop, Cidr one, Cidr other) {
    return dropped(
        packets, drop, "to allow them in both directions, run: " + drop.allowCommand(one, other));
  }
}
