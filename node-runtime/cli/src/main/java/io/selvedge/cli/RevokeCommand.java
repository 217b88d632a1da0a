// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.ListedNode;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.model.Role;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge revoke}: ends what a machine may do by its keys. */
@Command(
        name = "revoke",
        description = {
            "End the keys of a node, for good and everywhere: whoever hears of it drops its tunnels and",
            "believes nothing that it says. Its name and addresses stay for the machine that joins next."
        },
        footer = {
            "On the cloud node that reads the manifests, by name or by the beginning of a key:",
            "  selvedge revoke edge9",
            "  selvedge revoke 3f0a91c2"
        })
final class RevokeCommand implements Callable<Integer> {
    @Mixin private CloudNodeOptions node = new CloudNodeOptions();

    @Parameters(
            paramLabel = "NODE|KEY",
            description =
                    "Its name, or at least eight digits of a key, as 'selvedge nodes' has it.")
    private String whom = "";

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var enrolment = node.enrolment();
        var listed =
                found(NodeInventory.read(enrolment, node.running().held(), Instant.now()).nodes());
        var name = listed.name();
        if (name.equals(node.settings().name())) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s is this machine, and it rules the fabric: first restore a backup of the authority on the machine that takes its place, as docs/authority-backup.md says; then revoke it there"
                            .formatted(name));
        }
        var key = enrolment.revoke(name);
        if (key == null) {
            CommandSummary.print(
                    spec.commandLine().getOut(),
                    "%s has no keys that count; no invitation of it is left".formatted(name),
                    "to let a machine join under this name: selvedge invite " + name);
            return ExitCode.DONE.code();
        }
        CommandSummary.print(
                spec.commandLine().getOut(),
                "the key %.8s of %s is revoked, and the fabric is being told: each node that hears of it drops %s"
                        .formatted(key, name, name),
                next(listed).toArray(String[]::new));
        return ExitCode.DONE.code();
    }

    private ListedNode found(List<ListedNode> nodes) {
        var hex = whom.toLowerCase(Locale.ROOT);
        return nodes.stream()
                .filter(each -> each.name().equals(whom))
                .findFirst()
                .or(() -> nodes.stream().filter(each -> each.hasKey(hex)).findFirst())
                .orElseThrow(() ->
                        new CommandException(
                                ExitCode.NOT_FOUND,
                                "no node is named '%s', and none has such a key: see 'selvedge nodes'"
                                        .formatted(whom)));
    }

    private static List<String> next(ListedNode node) {
        var next = new ArrayList<String>();
        if (node.roles().contains(Role.CLOUD)) {
            next.add(
                    "it had the authority's key too: if others may have that, replace the authority, see docs/authority-backup.md");
        }
        if (node.roles().contains(Role.CONNECTOR)) {
            next.add(
                    "it was a connector: an edge that has no other one is out of the cloud's reach, and hears of this from its neighbours alone");
        }
        next.add("who has yet to hear of it: selvedge convergence");
        next.add(
                "the same machine, or another, may join as %s with new keys: selvedge invite %s"
                        .formatted(node.name(), node.name()));
        next.add(
                "to be rid of it altogether, take it out of its Communities, then: selvedge delete node/"
                        + node.name());
        return next;
    }
}
