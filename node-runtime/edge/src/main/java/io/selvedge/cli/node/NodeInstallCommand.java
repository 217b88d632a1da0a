// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.AtomicFile;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.process.NodeLauncher;
import io.selvedge.process.SystemdUnits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge node install}, which installs the systemd units that load the
 * boot-time firewall and start the node agent.
 */
@Command(
    name = "install",
    description = {
      "Install the systemd units that start the node agent at boot. Also installs a boot-time"
          + " firewall that is loaded before the network or any pod starts,",
      "so pod traffic never leaves the host unencrypted. Nothing is started:"
          + " reboot, or run the printed commands."
    },
    footer = {
      "  selvedge node install",
      "  selvedge node install --config /etc/selvedge/node.conf --root /mnt/image"
    })
final class NodeInstallCommand extends CliCommand {
  private static final Path LOCAL_ROOT = Path.of("/");

  @Mixin private DryRunOption dryRun;

  @Mixin private NodeConfigOption node;

  @Option(
      names = "--root",
      paramLabel = "DIR",
      defaultValue = "/",
      description = {
        "Install into the root directory of an offline host, such as a mounted image. It must"
            + " contain all files that the configuration refers to,",
        "and have the JVM and the Selvedge jars at the same paths as this host."
      })
  private Path root = LOCAL_ROOT;

  @Override
  public Integer call() throws IOException {
    var settings = NodeSettings.load(underRoot(node.config()));
    var enrollment = underRoot(settings.enrollment().toAbsolutePath());
    var program = NodeLauncher.current();
    var command = program.command(NodeIdentity.load(enrollment), node.config());
    var filter = HostInstaller.bootFilterFile(settings);
    var filterFile = underRoot(filter);
    if (dryRun.isSet()) {
      return dryRun.report(
          out(), "would install the systemd units and the boot-time firewall under " + root);
    }
    if (!Files.exists(filterFile)) {
      AtomicFile.write(filterFile, HostInstaller.bootFilter(settings, enrollment));
    }
    var leases = settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK);
    var units = new SystemdUnits(root);
    units.write(filter, leases, command);

    var replaced = units.suppressedUnits();
    if (!replaced.isEmpty()) {
      out()
          .printf(
              "%s will no longer start at boot, because Selvedge's IKE daemon"
                  + " needs UDP ports 500 and 4500; any VPN that depends on it will"
                  + " stop working%n",
              String.join(", ", replaced));
    }
    var result = "installed under %s: the node agent will start at each boot".formatted(root);
    if (root.equals(LOCAL_ROOT)) {
      return done(
          result,
          "to start it now: systemctl daemon-reload && systemctl start selvedge-filter selvedge",
          "to check its status: systemctl status selvedge");
    }
    return done(
        result, "the directory %s must also exist on the target host".formatted(program.dist()));
  }

  private Path underRoot(Path absolute) {
    return root.resolve(LOCAL_ROOT.relativize(absolute));
  }
}
