// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.driver.CommandRunner;
import io.selvedge.node.install.CniDirectoryDetector;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.HostServices;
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

  @Option(
      names = "--list-files",
      hidden = true,
      description = "Print what a purge would delete, for the Debian package, and change nothing.")
  private boolean listFiles;

  @Override
  public Integer call() throws IOException {
    var settings = node.settings();

    var next = new ArrayList<String>();
    try (var _ = node.lockDataDir()) {

      if (listFiles) {
        files(settings).forEach(out()::println);
        return ExitCode.DONE.code();
      }
      if (dryRun.isSet()) {
        return dryRun.report(
            out(),
            "would remove Selvedge's tunnels, network interfaces, routes, firewall"
                + " rules, CNI conflist and systemd units",
            (purge && !hasAuthority(settings) ? "would delete %s and %s" : "would keep %s and %s")
                .formatted(settings.enrollment(), settings.dataDir()));
      }
      var services = new HostServices(Path.of("/"), CommandRunner.HOST);
      services.systemctl("stop", "selvedge-filter");
      services.systemctl("stop", "selvedge-guard"); // It would restore the firewall.
      HostInstaller.remove(CniDirectoryDetector.detect(settings, () -> {}));
      new SystemdUnits(services.root()).remove();
      services.remove();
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

  /** Returns whether the node runs an authority, or still has the files of a previous authority. */
  private static boolean hasAuthority(NodeSettings settings) {
    return settings.all().hasPath("intent")
        || !settings.all().getString("authority.key").isEmpty()
        || settings.all().getString("authority.journal").startsWith("h2:")
        || Files.exists(settings.enrollment().resolve(NodeIdentity.AUTHORITY_KEY))
        || Files.exists(settings.dataDir().resolve("authority"));
  }

  /**
   * Returns the files that a purge deletes. The configuration file is last, because it contains the
   * paths of the other files.
   */
  private List<Path> files(NodeSettings settings) {
    if (hasAuthority(settings)) {
      throw CommandException.refused(
          ("the node's files are never purged, because this host stores the fabric's authority. To"
                  + " delete the whole fabric, remove the authority's directory, %s, %s and %s")
              .formatted(settings.enrollment(), settings.dataDir(), node.config()));
    }
    return List.of(
        settings.enrollment().toAbsolutePath(), settings.dataDir().toAbsolutePath(), node.config());
  }

  /** Deletes the node's files and returns a hint for the user. */
  private String purge(NodeSettings settings) throws IOException {
    for (var file : files(settings)) {
      HostInstaller.delete(file);
    }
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
