// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.CaRollover;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.model.Payload.NodeGrant;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code selvedge authority rollover}: a new CA for the certificates of nodes. */
@Command(
        name = "rollover",
        description = {
            "Replace the CA of the nodes' certificates while all runs, and tell for whom that waits. The",
            "authority goes on with it when this is ended; the same again shows how far it is."
        },
        footer = {"On the cloud node that reads the manifests:", "  selvedge authority rollover"})
final class RolloverCommand implements Callable<Integer> {
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final int NAMED = 10;

    @Mixin private CloudNodeOptions node = new CloudNodeOptions();
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var enrolment = node.enrolment();
        var rollover = new CaRollover(enrolment.authority());
        var granted =
                NodeInventory.read(enrolment, node.running().held(), Instant.now())
                        .believed()
                        .grants()
                        .values();
        var out = spec.commandLine().getOut();

        rollover.requireBelievedBy(node.settings().enrolment());
        rollover.begin(Instant.now());
        var said = "";
        while (rollover.step() != CaRollover.Step.NONE) {
            var step = rollover.step();
            var behind =
                    granted.stream()
                            .map(grant -> grant.payload())
                            .filter(grant -> rollover.waitsFor(grant, step))
                            .map(NodeGrant::name)
                            .sorted()
                            .toList();
            var line =
                    "%s; waiting for %d of %d: %s"
                            .formatted(
                                    words(step),
                                    behind.size(),
                                    granted.size(),
                                    String.join(
                                            ", ",
                                            behind.subList(0, Math.min(NAMED, behind.size()))));
            if (!behind.isEmpty() && !line.equals(said)) {
                out.println(line);
                out.flush();
                said = line;
            }
            Thread.sleep(LOOK);
        }
        CommandSummary.print(
                out,
                "all nodes have certificates of the new CA, and believe no other",
                "backups of before have the former CA: selvedge authority export --with-key FILE",
                "so have invitations, and what 'selvedge invite --tokens' printed: make them anew");
        return ExitCode.DONE.code();
    }

    private static String words(CaRollover.Step step) {
        return switch (step) {
            case ADD -> "1/3 nodes believe the new CA, too";
            case REISSUE -> "2/3 nodes get certificates of it";
            case DROP, NONE -> "3/3 nodes forget the former";
        };
    }
}
