// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge images}, which lists the pods of the node agents in a cluster. */
@Command(
        name = "images",
        description = "List the Selvedge pod and its images on each Kubernetes node.",
        footer = {"  selvedge images", "  selvedge images --context prod -o json"})
public final class ListImagesCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private KubernetesOptions cluster = new KubernetesOptions();
    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() throws IOException {
        var table = new TextTable("NODE", "POD", "READY", "IMAGE", "STRONGSWAN");
        var rows = new ArrayList<Map<String, Object>>();
        try (var client = cluster.connect()) {
            var pods = new AgentPods(client);
            for (var pod : pods.all()) {
                var image = pod.json().at("/spec/containers/0/image").asText();
                var strongswan = pod.json().at("/spec/initContainers/0/image").asText();
                table.row(pod.node(), pod.name(), String.valueOf(pod.isReady()), image, strongswan);
                var row = new LinkedHashMap<String, Object>();
                row.put("node", pod.node());
                row.put("pod", pod.name());
                row.put("ready", pod.isReady());
                row.put("image", image);
                row.put("strongswan", strongswan);
                rows.add(row);
            }
            if (rows.isEmpty()) {
                var _ = pods.fabric();
            }
        }
        output.print(spec.commandLine().getOut(), table::toString, () -> Map.of("pods", rows));
        return ExitCode.DONE.code();
    }
}
