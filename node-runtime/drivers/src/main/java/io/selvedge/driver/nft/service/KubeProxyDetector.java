// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.model.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects kube-proxy rules on the host. The rules remain even after kube-proxy has been removed.
 */
final class KubeProxyDetector {
  private static final List<Integer> FAMILIES = List.of(2, 10);
  private static final Path LEGACY_TABLE_NAMES = Path.of("/proc/thread-self/net/ip_tables_names");
  private static final String CHAIN = "KUBE-SERVICES";

  private KubeProxyDetector() {}

  /**
   * Returns a warning that describes the kube-proxy rules on this host, or null if there are none.
   */
  static @Nullable Problem find(Netlink netlink, CommandRunner commands) throws IOException {
    var location = location(netlink, commands);
    return location == null
        ? null
        : Problem.warning(
                "found kube-proxy rules on this node (%s)".formatted(location),
                "remove kube-proxy from this node, and run 'kube-proxy --cleanup'")
            .withDetails(
                "kube-proxy may drop the connections that Selvedge would reject, or send those for"
                    + " a device at another site outside the tunnels",
                "to keep kube-proxy, set selvedge.node.services.enabled = off");
  }

  private static @Nullable String location(Netlink netlink, CommandRunner commands)
      throws IOException {
    for (int family : FAMILIES) {
      if (netlink.hasTable(family, "kube-proxy")) {
        return "nftables, table kube-proxy";
      }
      if (netlink.hasChain(family, "nat", CHAIN)) {
        return "iptables, chain " + CHAIN;
      }
    }
    // Check first that the nat table exists, because querying a missing legacy table creates
    // it.
    boolean legacy =
        Files.isReadable(LEGACY_TABLE_NAMES)
            && Files.readAllLines(LEGACY_TABLE_NAMES).contains("nat")
            && commands.attempt("env", "iptables-legacy", "-t", "nat", "-S", CHAIN, "1").exit()
                == 0;
    return legacy ? "iptables-legacy, chain " + CHAIN : null;
  }
}
