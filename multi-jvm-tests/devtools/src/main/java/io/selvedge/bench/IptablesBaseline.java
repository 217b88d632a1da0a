// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Measures how long iptables-restore alone takes to load rules like those of kube-proxy, with one
 * chain per service and one per pod.
 */
record IptablesBaseline(Netns netns) {
  List<BenchmarkMeasurement> measure(SyntheticServices services) {
    var chains = new StringBuilder(":SERVICES - [0:0]\n");
    var rules = new StringBuilder("-A PREROUTING -j SERVICES\n");
    for (int service = 0; service < services.size(); service++) {
      rules.append(
          "-A SERVICES -d %s/32 -p tcp --dport 80 -j S%d\n"
              .formatted(SyntheticServices.clusterIp(service), service));
      write(service, 0, chains, rules);
    }
    var results =
        List.of(
            services.seconds(
                "iptablesLoad", "  iptables-restore: full load", restore(chains, rules)),
            services.seconds(
                "iptablesChange",
                "    single change",
                ServiceBenchmark.median(IntStream.rangeClosed(1, 3).mapToDouble(this::change))));
    netns.runOrThrow("nft", "flush ruleset");
    return results;
  }

  private double change(int service) {
    var chains = new StringBuilder();
    var rules = new StringBuilder();
    write(service, 1, chains, rules);
    return restore(chains, rules);
  }

  private static void write(
      int service, int generation, StringBuilder chains, StringBuilder rules) {
    chains.append(":S%d - [0:0]\n".formatted(service));
    for (int pod = 0; pod < SyntheticServices.PODS; pod++) {
      chains.append(":S%dP%d - [0:0]\n".formatted(service, pod));
      rules.append(
          String.format(
              Locale.ROOT,
              """
              -A S%1$d -m statistic --mode random --probability %3$.5f -j S%1$dP%2$d
              -A S%1$dP%2$d -p tcp -j DNAT --to-destination %4$s:8080
              """,
              service,
              pod,
              1.0 / (SyntheticServices.PODS - pod),
              SyntheticServices.address(service, pod, generation)));
    }
  }

  private double restore(CharSequence chains, CharSequence rules) {
    var text = "*nat\n" + chains + rules + "COMMIT\n";
    long start = System.nanoTime();
    ProcessRunner.runOrThrow(netns.command(List.of("iptables-restore", "--noflush")), text);
    return (System.nanoTime() - start) / 1e9;
  }
}
