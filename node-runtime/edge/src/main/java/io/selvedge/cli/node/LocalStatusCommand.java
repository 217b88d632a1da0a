// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.ClusterTable;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.PolicyStatusTable;
import io.selvedge.cli.support.TextTable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge status} on hosts that have only the node's commands, such as the edge
 * image. The command shows the local node, and works without the cloud.
 */
@Command(
        name = "status",
        description = {
            "Show the health and the tunnels of this node.",
            "On a cloud node, the same command shows the whole fabric."
        },
        footer = {"  selvedge status", "  selvedge status -o json"})
final class LocalStatusCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private NodeSocketClient node = new NodeSocketClient();
    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() throws IOException {
        var reply = NodeSocketClient.request(node.requirePath(), "status");
        var status = new JsonFieldReader(JSON.std.mapFrom(reply));
        output.print(spec.commandLine().getOut(), () -> text(status), status::fields);
        return ExitCode.DONE.code();
    }

    private static String text(JsonFieldReader status) {
        var node =
                new TextTable("NODE", "HEALTH", "ROLES", "SITE", "FABRIC", "RECORDS")
                        .row(
                                status.text("node"),
                                status.text("health"),
                                status.list("roles"),
                                status.text("site"),
                                status.text("fabricAddress"),
                                status.flag("inSync") ? "synced" : "outdated");
        var tunnels = new TextTable("PEER", "HEALTH", "TUNNEL", "PATH", "RELAY", "PROBLEM");
        for (var tunnel : status.objects("tunnels")) {
            var fault = tunnel.object("fault");
            tunnels.row(
                    tunnel.text("peer"),
                    tunnel.text("health"),
                    tunnel.text("state"),
                    tunnel.text("path"),
                    tunnel.text("relay"),
                    fault == null ? "" : fault.text("message"));
        }
        var text = new StringBuilder(node.toCompactString() + "\n" + tunnels.toCompactString());
        text.append(PolicyStatusTable.of(List.of(status)));
        var clusters = ClusterTable.of(status);
        text.append(clusters.table()).append(clusters.findings());
        var faults = status.object("faults");
        if (faults != null) {
            faults.fields().values().forEach(fault -> text.append("! %s\n".formatted(fault)));
        }
        return text.toString();
    }
}
