// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.TextTable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge topology}, which shows the current or past links between nodes. */
@Command(
        name = "topology",
        description = "Show the sites and the links between nodes, now or at a past time.",
        footer = {
            "  selvedge topology",
            "  selvedge topology --at 2h -o json",
            "  selvedge topology --svg"
        })
final class TopologyCommand extends PointInTimeQueryCommand {
    @Option(names = "--svg", description = "Print the topology as an SVG image.")
    private boolean svg;

    TopologyCommand() {
        super("/v1/topology", "sites");
    }

    @Override
    String page(JsonFieldReader topology) {
        return svg ? TopologySvgRenderer.render(topology) : super.page(topology);
    }

    @Override
    String text(JsonFieldReader topology) {
        var sites = new TextTable("SITE", "NODES");
        for (var site : topology.objects("sites")) {
            sites.row(
                    site.text("name"),
                    site.objects("nodes").stream()
                            .map(node -> node.text("name"))
                            .collect(Collectors.joining(",")));
        }
        var links = new TextTable("LINK", "", "STATE", "SINCE");
        for (var link : topology.objects("links")) {
            links.row(link.text("low"), link.text("high"), link.text("state"), link.time("since"));
        }
        return sites + "\n" + links;
    }
}
