// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.enrollment.CaRollover;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code selvedge authority rollover}, which replaces the CA that signs node
 * certificates.
 */
@Command(
    name = "rollover",
    description = {
      "Replace the CA that signs node certificates, without downtime. Shows"
          + " which nodes have not completed the current step.",
      "If you stop this command, the authority continues the rollover. Run"
          + " the command again to see the progress."
    },
    footer = {
      "Run this on the cloud node that reads the manifests:",
      "  selvedge authority rollover"
    })
final class CaRolloverCommand extends CliCommand {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_LISTED_NODES = 10;

  @Mixin private CloudNodeOptions node;
  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var enrollment = node.enrollment();
    var rollover = new CaRollover(enrollment.authority());
    var granted =
        NodeInventory.read(enrollment, node.runningAuthority().storedRecords(), Instant.now())
            .view()
            .grants()
            .values();

    rollover.requireTrustedBy(node.settings().enrollment());
    if (dryRun.isSet()) {
      return dryRun.report(
          out(),
          "would %s the CA rollover, which gives %d nodes new certificates"
              .formatted(
                  rollover.step() == CaRollover.RolloverStep.NONE ? "start" : "continue",
                  granted.size()));
    }
    rollover.start(Instant.now());
    var lastPrinted = "";
    while (rollover.step() != CaRollover.RolloverStep.NONE) {
      var step = rollover.step();
      var pending =
          granted.stream()
              .map(grant -> grant.payload())
              .filter(grant -> rollover.waitsFor(grant, step))
              .map(NodeGrant::name)
              .sorted()
              .toList();
      var line =
          "%s; waiting for %d of %d nodes: %s"
              .formatted(
                  describe(step),
                  pending.size(),
                  granted.size(),
                  TextFormatting.first(pending, MAX_LISTED_NODES));
      if (!pending.isEmpty() && !line.equals(lastPrinted)) {
        out().println(line);
        out().flush();
        lastPrinted = line;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    var complete =
        "CA rollover complete: all nodes have certificates from the new CA and trust only that CA";
    var backup = "existing backups contain the old CA; create a new backup: ";
    // On Kubernetes, the operator replaces the invitations.
    return NodeSocketClient.runsInPod()
        ? done(complete, backup + "selvedge backup FILE")
        : done(
            complete,
            backup + "selvedge authority export --with-key FILE",
            "existing invitations and the output of 'selvedge invite --tokens' refer to the old CA;"
                + " create them again");
  }

  private static String describe(CaRollover.RolloverStep step) {
    return switch (step) {
      case ADD -> "step 1/3: adding the new CA to the CAs that nodes trust";
      case REISSUE -> "step 2/3: issuing node certificates from the new CA";
      case DROP, NONE -> "step 3/3: removing the old CA from the nodes";
    };
  }
}
