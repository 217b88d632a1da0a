// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench services}, which compares the cost of programming services on an
 * edge with kube-proxy. Requires root.
 */
@Command(
    name = "services",
    description =
        "Measure an edge with up to 30,000 services, and compare it with"
            + " kube-proxy and iptables-restore. Takes about 15 minutes.",
    footer = "  selvedge bench services -o json")
final class ServiceBenchCommand extends AbstractComparisonCommand {
  /** The ratios to report, each given as its name, its numerator and its denominator. */
  private static final List<List<String>> RATIOS =
      List.of(
          List.of("kube-proxy-change", "changeP99_10000", "kubeProxyChange_10000"),
          List.of("kube-proxy-load", "load_10000", "kubeProxyLoad_10000"),
          List.of("kube-proxy-cpu", "cpu_10000", "kubeProxyCpu_10000"),
          List.of("kube-proxy-rss", "moreRss_10000", "kubeProxyRss_10000"),
          List.of("kube-proxy-start", "start_10000", "kubeProxyStart_10000"),
          List.of("kube-proxy-change-1000", "change_1000", "kubeProxyChange_1000"),
          List.of("iptables-change", "changeP99_10000", "iptablesChange_10000"),
          List.of("iptables-load", "load_10000", "iptablesLoad_10000"));

  ServiceBenchCommand() {
    super(ServiceBenchmark::new, RATIOS);
  }
}
