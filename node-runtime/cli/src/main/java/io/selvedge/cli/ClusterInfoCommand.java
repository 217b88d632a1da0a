// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.model.Intent;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge cluster-info}, which prints a summary of the cluster's configuration.
 */
@Command(
        name = "cluster-info",
        description =
                "Show the cluster's name, CNI plugin, CIDRs and connectors, as"
                        + " currently in effect.",
        footer = {
            "Run this on the cloud node that reads the manifests:",
            "  selvedge cluster-info"
        })
final class ClusterInfoCommand implements Callable<Integer> {
    @Mixin private CloudNodeOptions node = new CloudNodeOptions();
    @Mixin private OutputOption output = new OutputOption();
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var intent = node.enrollment().effectiveIntent();
        var fabric = intent.fabric();
        var fields = new LinkedHashMap<String, Object>();
        fields.put("name", fabric.cluster());
        fields.put(
                "cloudCNI",
                fabric.cloud() == null
                        ? "selvedge"
                        : fabric.cloud().cni().name().toLowerCase(Locale.ROOT));
        fields.put("clusterCIDRs", texts(fabric.clusterCidrs().stream()));
        fields.put("serviceCIDRs", texts(fabric.serviceCidrs().stream()));
        fields.put("podPools", texts(fabric.podPools().stream().map(Intent.PodPool::cidr)));
        fields.put("connectors", texts(fabric.connectors().keySet().stream()));
        fields.put(
                "publicAddresses",
                texts(fabric.connectors().values().stream().flatMap(List::stream)));
        fields.put(
                "regions", texts(intent.nodes().values().stream().map(Intent.NodeIntent::region)));
        fields.put("zones", texts(intent.nodes().values().stream().map(Intent.NodeIntent::zone)));
        fields.put("nodes", intent.nodes().size());
        fields.put("communities", intent.communities().size());
        var table = new TextTable("CLUSTER PROPERTY", "");
        var shown = new JsonFieldReader(fields);
        fields.forEach((name, value) ->
                table.row(name, value instanceof List ? shown.list(name) : shown.text(name)));
        output.print(spec.commandLine().getOut(), table::toString, () -> fields);
        return ExitCode.DONE.code();
    }

    private static List<String> texts(Stream<?> values) {
        return values.map(Object::toString).filter(each -> !each.isEmpty()).distinct().toList();
    }
}
