// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.OutputOption;
import io.selvedge.lab.ProgressPrinter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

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
final class DnsBenchCommand implements Callable<Integer> {
    private static final List<List<String>> RATIOS =
            List.of(
                    List.of("coredns", "selvedge_udp", "coredns_udp"),
                    List.of("knot", "selvedge_udp", "knot_udp"),
                    List.of("unbound", "selvedge_udp", "unbound_udp"),
                    List.of("coredns-tcp", "selvedge_tcp", "coredns_tcp"));

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() {
        return ComparisonBenchmark.run(
                new DnsBenchmark(new ProgressPrinter(System.err)),
                RATIOS,
                output,
                spec.commandLine().getOut());
    }
}
