// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.client.ClusterClient;
import io.selvedge.kube.setup.FirstConnector;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge enrol first}: what the pod of a chart's connector does at its first start. */
@Command(
        name = "first",
        description = {
            "Make this machine the first connector of its Kubernetes cluster, as its pod does by itself. Waits",
            "for the Secret 'authority', and deletes it once it is on this disk."
        },
        footer = "  selvedge enrol first cloud1")
final class EnrolFirstCommand implements Callable<Integer> {
    private static final Duration LOOK = Duration.ofSeconds(1);

    @Parameters(paramLabel = "NODE", description = "The name of this machine's Node.")
    private String node = "";

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var out = spec.commandLine().getOut();
        try (var cluster = new ClusterClient(new ApiAccess(null))) {
            var first =
                    new FirstConnector(
                            cluster, node, NodeSettings.INSTALLED, Path.of("/var/lib/selvedge"));
            var said = "";
            for (var awaited = first.advance(); awaited != null; awaited = first.advance()) {
                if (!awaited.equals(said)) {
                    CommandSummary.print(out, "waiting for " + awaited);
                    said = awaited;
                }
                Thread.sleep(LOOK);
            }
        }
        CommandSummary.print(
                out, "this machine is %s, by %s".formatted(node, NodeSettings.INSTALLED));
        return ExitCode.DONE.code();
    }
}
