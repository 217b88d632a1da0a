// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.fabedge.FabEdgeHost;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.install.Installation;
import io.selvedge.node.settings.Identity;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.nio.file.Files;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code selvedge node adopt}: an edge of FabEdge becomes one of ours, under its pods (O7). */
@Command(
        name = "adopt",
        description = {
            "Put aside what FabEdge's agent left on this edge, and take its bridge and its pods' addresses",
            "over. A pod of Selvedge does so by itself; 'selvedge node uninstall --to-fabedge' undoes it."
        },
        footer = {
            "Once FabEdge's agent has ended, before the node starts:",
            "  selvedge node adopt"
        })
final class AdoptCommand implements Callable<Integer> {
    private static final int IKE = 500;

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private StoppedNode node = new StoppedNode();

    @Override
    public Integer call() throws IOException {
        var settings = node.settings();
        try (var _ = node.take()) {
            var former = Installation.fabEdge(settings);
            var attachment = former.attachment();
            if (!former.isAdopted()) {
                requireFitting(former, Identity.load(settings.enrolment()).grant());
            }
            if (!settings.cniBridge().equals(attachment.bridge())) {
                AtomicFile.write(
                        node.config(),
                        "%s%nselvedge.node.cni.bridge = \"%s\" # FabEdge's, with its pods%n"
                                .formatted(
                                        Files.readString(node.config()).stripTrailing(),
                                        attachment.bridge()));
            }
            former.adopt();
            CommandSummary.print(
                    spec.commandLine().getOut(),
                    "FabEdge's routes, chains, sets and conflist are in %s; pods stay on %s, in %s"
                            .formatted(former.kept(), attachment.bridge(), attachment.podCidrs()),
                    "they reach other nodes once this one runs");
        }
        return ExitCode.DONE.code();
    }

    private static void requireFitting(FabEdgeHost former, NodeGrant grant) throws IOException {
        var cidrs = former.attachment().podCidrs();
        if (!cidrs.equals(grant.podCidrs())) {
            throw refused(
                    "FabEdge has this edge's pods in %s, and it is granted %s: have its Node say the former, by the annotation fabedge.io/subnets"
                            .formatted(cidrs, grant.podCidrs()));
        }
        for (var cidr : cidrs) {
            var probe = cidr.probe();
            if (probe != null && former.hasGiven(probe)) {
                throw refused(
                        "a pod has %s, by which this edge is to answer probes: restart that pod"
                                .formatted(probe));
            }
        }
        try {
            new DatagramSocket(IKE).close();
        } catch (BindException held) {
            throw refused(
                    "FabEdge's strongSwan still has UDP 500: end its agent, as 'selvedge migrate take' does");
        }
    }

    private static CommandException refused(String why) {
        return new CommandException(ExitCode.REFUSED, why + "; nothing was changed");
    }
}
