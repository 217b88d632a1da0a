// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.ClusterTable;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.HealthWaitOptions;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.PolicyStatusTable;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import java.io.IOException;
import java.io.PrintWriter;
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
    @Mixin private WatchOption watch = new WatchOption();
    @Mixin private HealthWaitOptions healthWait = new HealthWaitOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var timeout = healthWait.await(() -> problem(status()));
        int code = watch.run(spec, output, this::print);
        if (timeout != null) {
            throw timeout;
        }
        return code;
    }

    private JsonFieldReader status() throws IOException {
        return new JsonFieldReader(
                JSON.std.mapFrom(NodeSocketClient.request(node.requirePath(), "status")));
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var status = status();
        output.print(out, () -> text(status), status::fields);
        return ExitCode.DONE;
    }

    private static String problem(JsonFieldReader status) {
        if (!status.text("health").equals("healthy")) {
            return "the health of this node is " + status.text("health");
        }
        return status.flag("inSync") ? "" : "this node has not applied the latest records";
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
        var addresses = status.object("podAddresses");
        if (addresses != null && !addresses.fields().isEmpty()) {
            text.append(
                    "\npod addresses: %d used, %d free\n"
                            .formatted(addresses.number("used"), addresses.number("free")));
        }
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
