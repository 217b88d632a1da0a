// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ip.TrafficShaper;
import io.selvedge.driver.ip.TunnelRouteDriver;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.nft.BootFirewallDriver;
import io.selvedge.driver.nft.BootPacketFilter;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.driver.nft.policy.NftPolicyTable;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Creates and removes the state that a node leaves on its host while the agent is not running, such
 * as the boot-time firewall, routes and tunnels.
 */
public final class HostInstaller {
  private HostInstaller() {}

  /**
   * Returns the file from which the firewall is loaded at boot. The node agent updates this file.
   */
  public static Path bootFilterFile(NodeSettings settings) {
    return settings.dataDir().toAbsolutePath().resolve(BootFirewallDriver.FILE);
  }

  /**
   * Returns the initial boot-time firewall script, computed from the records that the node was
   * enrolled with.
   *
   * @param enrollment the enrollment directory, as seen from this process
   */
  public static String bootFilter(NodeSettings settings, Path enrollment) throws IOException {
    var identity = NodeIdentity.load(enrollment);
    var decoded = SignedRecordFilters.decoded(identity.records());
    var plan =
        NodeNetworkPlanner.plan(
            identity.subject(),
            TrustedFabricView.of(decoded, identity.root()),
            settings.hostConfig(identity.grant().roles()));
    return BootPacketFilter.of(plan).values().stream()
        .map(planned -> planned.resource().script())
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                enrollment + " does not contain the fabric's settings; enroll the node again"));
  }

  /**
   * Removes all of the node's network state from the host, the tunnels first and the firewall last.
   * The node agent must be stopped. The node's keys and records are not needed.
   *
   * @throws IOException if something cannot be removed; the call can safely be repeated
   */
  public static void remove(NodeSettings settings) throws IOException {
    var host = CommandRunner.HOST;
    var data = settings.dataDir();
    clear(new TrafficShaper(host));
    for (var daemon : CharonSettings.all(data, settings.charon())) {
      new CharonSupervisor(daemon, EspBackend.AUTO).remove();
    }
    clear(
        new CniDriver(
            settings.cniConfDir(),
            settings.cniIpamDir(),
            settings.services().cniBinDir(),
            settings.services().cniPluginSource(),
            () -> {}));
    for (var bridge : bridges(host)) {
      host.run("", "ip", "link", "del", "dev", bridge);
    }
    clear(new TunnelRouteDriver(host));
    var probe = new ProbePodNamespace(host, settings.probeNamespace());
    clear(new IpCommandDriver(host, new TreeSet<>(), new TreeSet<>(), probe));
    probe.remove();
    new SysctlBackup(data).restore();
    clear(new BootFirewallDriver(data));
    try (var nftables = new Nftables(host)) {
      for (var table : List.of(NftTableName.values()).reversed()) {
        nftables.delete(table);
      }
    }
    delete(data.resolve(NftPolicyTable.BOOT_FILE));

    delete(settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK));
    delete(settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK + ".released"));
    delete(settings.cniIpamDir().resolve(BridgePortPodResolver.DIRECTORY));
  }

  /** Deletes a file, or a directory with all its content. Symbolic links are not followed. */
  public static void delete(Path path) throws IOException {
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try (var files = Files.walk(path)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /**
   * Returns the pod bridges that Selvedge manages, identified by their alias and not by the
   * configured name. Bridges of other networks are not included.
   */
  private static List<String> bridges(CommandRunner host) throws IOException {
    return host.run("", "ip", "-o", "link", "show", "type", "bridge")
        .lines()
        .filter(line -> line.strip().endsWith("alias " + IpCommandDriver.PODS_ALIAS))
        .map(line -> line.split(": ", -1)[1])
        .toList();
  }

  private static <R extends HostNetworkResource> void clear(HostConfigDriver<R> driver)
      throws IOException {
    driver.apply(HostResourceDiff.between(driver.observe(), new TreeMap<>()));
  }
}
