// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench dns}, which compares the CPU cost of DNS queries on an edge with
 * that of other DNS servers. Requires root and two CPUs.
 */
@Command(
    name = "dns",
    description =
        "Compare DNS queries per CPU second with CoreDNS, Knot and Unbound."
            + " Takes about ten minutes.",
    footer = "  selvedge bench dns -o json")
final class DnsBenchCommand extends AbstractComparisonCommand {
  private static final List<List<String>> RATIOS =
      List.of(
          List.of("coredns", "selvedge_udp", "coredns_udp"),
          List.of("knot", "selvedge_udp", "knot_udp"),
          List.of("unbound", "selvedge_udp", "unbound_udp"),
          List.of("coredns-tcp", "selvedge_tcp", "coredns_tcp"));

  DnsBenchCommand() {
    super(DnsBenchmark::new, RATIOS);
  }
}
