// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.process.HostServices;
import io.selvedge.process.NodeLauncher;
import io.selvedge.process.SystemdUnits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
      "so pod traffic never leaves the host unencrypted. Configures systemd-networkd,"
          + " NetworkManager and AppArmor with drop-in files. The agent is not started: reboot, or"
          + " run the printed commands."
    },
    footer = {
      "  selvedge node install",
      "  selvedge node install --config /etc/selvedge/node.conf --root /mnt/image"
    })
final class NodeInstallCommand extends CliCommand {
  private static final Path LOCAL_ROOT = Path.of("/");

  /** Allows for a slow host, which needs minutes to record a class archive. */
  private static final CommandRunner HOST = new CommandRunner(List.of(), Duration.ofHours(1));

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
    var identity = NodeIdentity.load(enrollment);
    var command = program.command(identity, node.config());
    var filter = HostInstaller.bootFilterFile(settings);
    var filterFile = underRoot(filter);
    if (dryRun.isSet()) {
      return dryRun.report(
          out(), "would install the systemd units and the boot-time firewall under " + root);
    }
    if (root.equals(LOCAL_ROOT)) {
      program.updateCloudArchive(identity, HOST);
      command = program.command(identity, node.config());
    }
    if (!Files.exists(filterFile)) {
      AtomicFile.write(filterFile, HostInstaller.bootFilter(settings, enrollment));
    }
    var leases = settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK);
    new SystemdUnits(root).write(filter, leases, command);
    var services = new HostServices(root, HOST);
    var next = services.configure(settings);
    // This includes the files that the administrator has written for the node.
    HOST.run("", "sync", "-f", root + "/etc", enrollment.toString(), filterFile.toString());

    for (var other : SystemdUnits.IKE_SERVICES) {
      if (services.isInUse(other)) {
        next.add(
            other
                + ".service stops when the node agent starts, which needs UDP ports 500 and 4500;"
                + " any VPN that depends on it will stop working");
      }
    }
    next.add(
        root.equals(LOCAL_ROOT)
            ? "to start it now: systemctl daemon-reload && systemctl start selvedge-filter selvedge"
            : "the directory %s must also exist on the target host".formatted(program.dist()));
    return done("installed under %s: the node agent will start at each boot".formatted(root), next);
  }

  private Path underRoot(Path absolute) {
    return root.resolve(LOCAL_ROOT.relativize(absolute));
  }
}
