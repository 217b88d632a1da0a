// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.fabedge.FabEdgeMigrator;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.nio.file.Files;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code selvedge node adopt}, which migrates an edge host from FabEdge to Selvedge
 * while its pods keep running.
 */
@Command(
    name = "adopt",
    description = {
      "Migrate this edge host from FabEdge without restarting its pods. Backs"
          + " up FabEdge's network configuration and takes over its bridge and pod"
          + " addresses.",
      "The Selvedge agent pod runs this command automatically. To undo it, run 'selvedge"
          + " node uninstall --to-fabedge'."
    },
    footer = {
      "After stopping the FabEdge agent and before starting the Selvedge node:",
      "  selvedge node adopt"
    })
final class AdoptFabEdgeNodeCommand extends CliCommand {
  private static final int IKE_PORT = 500;

  @Mixin private DryRunOption dryRun;
  @Mixin private RequireStoppedAgentOptions node;

  @Override
  public Integer call() throws IOException {
    var settings = node.settings();
    try (var _ = node.lockDataDir()) {
      var fabEdge = HostInstaller.fabEdge(settings);
      var attachment = fabEdge.attachment();
      if (!fabEdge.isAdopted()) {
        requireAdoptable(fabEdge, NodeIdentity.load(settings.enrollment()).grant());
      }
      if (dryRun.isSet()) {
        return dryRun.report(
            out(),
            "would take over bridge %s with the CIDRs %s from FabEdge"
                .formatted(attachment.bridge(), attachment.podCidrs()));
      }
      if (!settings.cniBridge().equals(attachment.bridge())) {
        AtomicFile.write(
            node.config(),
            "%s%nselvedge.node.cni.bridge = \"%s\" # FabEdge's, with its pods%n"
                .formatted(Files.readString(node.config()).stripTrailing(), attachment.bridge()));
      }
      fabEdge.adopt();
      CommandResultPrinter.print(
          out(),
          ("FabEdge's routes, chains, sets and CNI conflist were backed up"
                  + " to %s; the pods remain on bridge %s with the CIDRs %s")
              .formatted(fabEdge.backupDir(), attachment.bridge(), attachment.podCidrs()),
          "the pods can reach other nodes once the Selvedge agent runs on" + " this host");
    }
    return ExitCode.DONE.code();
  }

  private static void requireAdoptable(FabEdgeMigrator fabEdge, NodeGrant grant)
      throws IOException {
    var cidrs = fabEdge.attachment().podCidrs();
    if (!cidrs.equals(grant.podCidrs())) {
      throw rejected(
          ("FabEdge uses the pod CIDRs %s on this host, but the node was granted %s by"
                  + " Selvedge: set the annotation fabedge.io/subnets on the Node to"
                  + " FabEdge's CIDRs")
              .formatted(cidrs, grant.podCidrs()));
    }
    for (var cidr : cidrs) {
      var probe = cidr.probeAddress();
      if (probe != null && fabEdge.hasLease(probe)) {
        throw rejected(
            ("a pod uses the address %s, which this node needs for"
                    + " health probes: restart that pod")
                .formatted(probe));
      }
    }
    try {
      new DatagramSocket(IKE_PORT).close();
    } catch (BindException inUse) {
      throw rejected(
          "FabEdge's strongSwan is still listening on UDP port 500: stop"
              + " the FabEdge agent, for example with 'selvedge migrate take' on a workstation");
    }
  }

  private static CommandException rejected(String reason) {
    return new CommandException(ExitCode.REFUSED, reason + "; nothing was changed");
  }
}
