// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.node.install.CniDirectoryDetector;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.SystemdUnits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge node uninstall}, which restores the host to its state before Selvedge
 * was installed.
 */
@Command(
    name = "uninstall",
    description = {
      "Remove Selvedge from this host. Deletes its tunnels, systemd units, network interfaces,",
      "routes, firewall rules and CNI conflist, and restores the sysctls."
          + " Running pods lose their network.",
      "Keys and records are kept unless you pass --purge. Stop the node agent first."
    },
    footer = {
      "  systemctl stop selvedge",
      "  selvedge node uninstall",
      "  selvedge node uninstall --purge"
    })
final class NodeUninstallCommand extends CliCommand {
  @Mixin private DryRunOption dryRun;
  @Mixin private RequireStoppedAgentOptions node;

  @Option(
      names = "--purge",
      description =
          "Also delete the node's keys, records and configuration. Fails on the cloud node that"
              + " stores the fabric's authority, whose directory is never deleted.")
  private boolean purge;

  @Override
  public Integer call() throws IOException {
    var settings = node.settings();

    var next = new ArrayList<String>();
    try (var _ = node.lockDataDir()) {

      if (dryRun.isSet()) {
        return dryRun.report(
            out(),
            "would remove Selvedge's tunnels, network interfaces, routes, firewall"
                + " rules, CNI conflist and systemd units",
            (purge && !settings.all().hasPath("intent")
                    ? "would delete %s and %s"
                    : "would keep %s and %s")
                .formatted(settings.enrollment(), settings.dataDir()));
      }
      HostInstaller.remove(CniDirectoryDetector.detect(settings, () -> {}));
      new SystemdUnits(Path.of("/")).remove();
      next.add("install another network plugin, then restart the pods on this host");
      if (purge) {
        next.add(purge(settings));
      } else {
        next.add(
            "%s and %s were kept for a later 'selvedge node install'; use --purge to delete them"
                .formatted(settings.enrollment(), settings.dataDir()));
      }
    }
    return done(
        "removed Selvedge's tunnels, network interfaces, routes, firewall"
            + " rules, CNI conflist and systemd units",
        next);
  }

  /**
   * Deletes the node's files and returns a hint for the user. The configuration file is deleted
   * last, because it contains the paths of the other files.
   */
  private String purge(NodeSettings settings) throws IOException {

    if (settings.all().hasPath("intent")) {
      throw CommandException.refused(
          ("the node was uninstalled, but its files were not purged"
                  + " because it stores the fabric's authority in %s. To delete the"
                  + " whole fabric, remove that directory, %s, %s and %s")
              .formatted(
                  settings.all().getString("intent.state"),
                  settings.enrollment(),
                  settings.dataDir(),
                  node.config()));
    }
    HostInstaller.delete(settings.enrollment());
    HostInstaller.delete(settings.dataDir());
    Files.delete(node.config());
    for (var path : List.of(settings.dataDir().toAbsolutePath(), node.config())) {
      var directory = path.resolveSibling("");
      if (directory.endsWith("selvedge")) {
        var _ = directory.toFile().delete(); // fails harmlessly if the directory is not empty
      }
    }
    return ("the node's keys were deleted too: run 'selvedge revoke %s' on a cloud node to revoke"
            + " them in the fabric")
        .formatted(settings.name());
  }
}
