// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.command.ExitCode;
import io.selvedge.command.OutputOption;
import io.selvedge.command.Table;
import io.selvedge.lab.Interruptible;
import io.selvedge.lab.Progress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code selvedge bench services}: what services cost an edge, and what they cost kube-proxy (Q4,
 * P4). Needs root.
 */
@Command(
        name = "services",
        description =
                "What up to 30,000 services cost an edge, beside kube-proxy and iptables-restore; takes a quarter of an hour.",
        footer = "  selvedge bench services -o json")
final class ServicesCommand implements Callable<Integer> {
    /** By its name, what is divided by what. */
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

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() {
        try (var _ = new Interruptible();
                var current = Checkout.current()) {
            var figures = new ServiceLab(new Progress(System.err)).measure(current);
            var values = figures.stream().collect(Collectors.toMap(Figure::name, Figure::value));
            var ratios = new LinkedHashMap<String, Object>();
            var table = new Table("", "RATIO");
            for (var ratio : RATIOS) {
                double value =
                        Math.round(
                                        10_000
                                                * Objects.requireNonNull(values.get(ratio.get(1)))
                                                / Objects.requireNonNull(values.get(ratio.get(2))))
                                / 10_000.0;
                ratios.put(ratio.getFirst(), value);
                table.row(ratio.getFirst(), String.format(Locale.ROOT, "%.4f", value));
            }
            var measured = new Comparison(new Series(current.name(), List.of(figures)), null);
            var document = new LinkedHashMap<String, Object>(Map.of("ratios", ratios));
            document.putAll(measured.document());
            output.print(
                    spec.commandLine().getOut(),
                    () -> measured.table() + "\n" + table,
                    () -> document);
            return ExitCode.DONE.code();
        }
    }
}
