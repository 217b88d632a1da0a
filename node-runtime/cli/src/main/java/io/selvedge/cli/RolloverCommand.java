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

/**
 * Implements {@code selvedge authority rollover}, which replaces the CA that signs node certificates.
 */
@Command(
        name = "rollover",
        description = {
            "Replace the CA for node certificates without downtime, and show which" + " nodes are pending.",
            "If you stop this command, the authority continues the rollover. Run" + " the command again to see the progress."
        },
        footer = {"Run this on the cloud node that reads the manifests:", "  selvedge authority rollover"})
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
                    "%s; waiting for %d of %d nodes: %s"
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
                "CA rollover complete: all nodes have certificates from the new CA" + " and trust only that CA",
                "existing backups contain the old CA; create a new backup: selvedge" + " authority export --with-key FILE",
                "existing invitations and the output of 'selvedge invite --tokens'" + " refer to the old CA; create them again");
        return ExitCode.DONE.code();
    }

    private static String words(CaRollover.Step step) {
        return switch (step) {
            case ADD -> "step 1/3: adding the new CA to the CAs that nodes trust";
            case REISSUE -> "step 2/3: issuing node certificates from the new CA";
            case DROP, NONE -> "step 3/3: removing the old CA from the nodes";
        };
    }
}
