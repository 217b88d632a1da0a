// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.selvedge.model.Backoff;
import io.selvedge.model.NodeRole;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a node, which are documented in {@code reference.conf}.
 *
 * @param probeNamespace the network namespace of the probe pod
 * @param outboxBytes the maximum total size of unacknowledged reports
 * @param lan the settings for LAN announcements, or null if they are disabled
 * @param apiPort the port of the authority's API on cloud nodes
 * @param metricsPort the local port for metrics and health checks, or 0 to serve them only on the
 *     node's socket
 * @param all the complete configuration, for components that read their own settings
 */
public record NodeSettings(
    String name,
    Path dataDir,
    Path enrollment,
    int controlPort,
    @Nullable LanSettings lan,
    int gatewayPort,
    int clusterPort,
    String ownDevice,
    String backend,
    boolean copyDscp,
    Path charon,
    Path cniConfDir,
    String cniBridge,
    Path cniIpamDir,
    String probeNamespace,
    ReconcileSettings reconcile,
    long outboxBytes,
    int apiPort,
    int metricsPort,
    Config all) {
  /** The default path of the node's configuration file. */
  public static final Path DEFAULT_FILE = Path.of("/etc/selvedge/node.conf");

  static final String PREFIX = "selvedge.node";

  private static final String SOCKET = "node.sock";

  /** The sysctl that disables IPv6. The file does not exist if the kernel has no IPv6 support. */
  private static final Path DISABLE_IPV6 = Path.of("/proc/sys/net/ipv6/conf/all/disable_ipv6");

  private static final long OUTBOX_MIN = 64 * 1024;
  private static final long OUTBOX_MAX = 64 * 1024 * 1024;

  /** The interval between periodic reconcile passes, and the backoff after a failed pass. */
  public record ReconcileSettings(Duration interval, Backoff backoff) {}

  /**
   * The settings for the LAN announcements through which the nodes of a site discover each other.
   */
  public record LanSettings(int port) {}

  /**
   * Loads the settings from a configuration file. The {@link HelmSettings} override the file, and
   * system properties override both.
   *
   * @throws IllegalArgumentException if the file is missing or a setting is invalid; the message
   *     names the setting
   */
  public static NodeSettings load(Path file) {
    if (!file.toFile().isFile()) {
      throw new IllegalArgumentException(file + ": no such file");
    }
    try {
      var own = ConfigFactory.load(ConfigFactory.parseFile(file.toFile())).getConfig(PREFIX);
      var saved = HelmSettings.read(Path.of(required(own, "data-dir")));
      if (saved.isEmpty()) {
        return of(own);
      }
      var helm = HelmSettings.parse(saved.getFirst()).atPath(PREFIX);
      return of(
          ConfigFactory.systemProperties().withFallback(helm).getConfig(PREFIX).withFallback(own));
    } catch (ConfigException invalid) {
      throw new IllegalArgumentException(file + ": " + invalid.getMessage(), invalid);
    }
  }

  /**
   * Returns the {@link #socket()} for a configuration file, even if other settings in the file are
   * invalid. The defaults are only loaded if the file does not set the data directory, because
   * finding them in the jars takes longer than a query to the node.
   *
   * @throws IllegalArgumentException under the same conditions as {@link #load}
   */
  public static Path socketOf(Path file) {
    String dataDir;
    try {
      dataDir = ConfigFactory.parseFile(file.toFile()).getString("selvedge.node.data-dir");
    } catch (ConfigException notSet) {
      dataDir = "";
    }
    return dataDir.isBlank() ? load(file).socket() : Path.of(dataDir, SOCKET);
  }

  static NodeSettings of(Config config) {
    var _ = ServiceSettings.of(config);
    var _ = DnsSettings.of(config);
    var _ = UplinkSettings.of(config);
    var _ = ConnectorSettings.of(config);
    var _ = disabledChecks(config);
    var _ = port(config, "stun-port");
    var _ = config.getBoolean("authority.services");
    double limit = config.getDouble("authority.removal-limit");
    if (!(limit >= 0 && limit <= 1)) {
      throw new IllegalArgumentException(
          "invalid selvedge.node.authority.removal-limit %s: use a fraction from 0 to 1"
              .formatted(limit));
    }
    return new NodeSettings(
        required(config, "name"),
        Path.of(required(config, "data-dir")),
        Path.of(required(config, "enrollment")),
        port(config, "control-port"),
        config.getBoolean("lan.announce") ? new LanSettings(port(config, "lan.port")) : null,
        port(config, "gateway-port"),
        port(config, "cluster-port"),
        device(config, "interface"),
        required(config, "ipsec.backend"),
        config.getBoolean("ipsec.copy-dscp"),
        Path.of(required(config, "ipsec.charon")),
        Path.of(required(config, "cni.conf-dir")),
        device(config, "cni.bridge"),
        Path.of(required(config, "cni.ipam-dir")),
        required(config, "cni.probe-namespace"),
        new ReconcileSettings(positive(config, "reconcile.interval"), backoff(config)),
        outboxBytes(config),
        port(config, "authority.api-port"),
        config.getInt("metrics.port") == 0 ? 0 : port(config, "metrics.port"),
        config);
  }

  /**
   * Returns the port on which nodes with a public address answer STUN requests from nodes behind
   * NAT.
   */
  public int stunPort() {
    return port(all, "stun-port");
  }

  /** Returns a copy in which one setting, such as {@code cni.bin-dir}, has another path. */
  public NodeSettings with(String setting, Path value) {
    return of(all.withValue(setting, ConfigValueFactory.fromAnyRef(value.toString())));
  }

  public ServiceSettings services() {
    return ServiceSettings.of(all);
  }

  /** Returns the path at which this process sees the host's root directory. */
  public Path hostRoot() {
    return Path.of(all.getString("services.root"));
  }

  /** Returns the fault names of the health checks that are turned off. */
  public Set<String> disabledChecks() {
    return disabledChecks(all);
  }

  private static Set<String> disabledChecks(Config config) {
    var known =
        List.of(
            "api-server",
            "cloud-cni",
            "cni-runtime",
            "conntrack",
            "edges",
            "egress",
            "forwarding",
            "host-ports",
            "kubelet-address",
            "multus",
            "pod-addresses",
            "published-ports",
            "remote-pods",
            "replication");
    var names =
        Stream.of(config.getString("disabled-checks").split("[, ]", -1))
            .filter(name -> !name.isEmpty())
            .collect(Collectors.toSet());
    if (!known.containsAll(names)) {
      throw new ConfigException.BadValue(
          "disabled-checks", "the names of the checks are " + String.join(", ", known));
    }
    return names;
  }

  /** Returns the TCP port at which hosts and clusters join. */
  public int joinPort() {
    return port(all, "authority.tokens.port");
  }

  /**
   * Returns a setting that is an IP address, or null if the setting is empty.
   *
   * @throws IllegalArgumentException if the value is invalid; the message names the setting
   */
  public static @Nullable InetAddress ipAddress(Config config, String path) {
    var text = config.getString(path);
    try {
      return text.isEmpty() ? null : InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "invalid selvedge.node.%s '%s': use an IP address without a port".formatted(path, text),
          invalid);
    }
  }

  public UplinkSettings uplinks() {
    return UplinkSettings.of(all);
  }

  public ConnectorSettings connector() {
    return ConnectorSettings.of(all);
  }

  public DnsSettings dns() {
    return DnsSettings.of(all);
  }

  /** Returns the host-specific planner inputs for a node with the given roles. */
  public HostNetworkSettings hostConfig(Set<NodeRole> roles) {
    return new HostNetworkSettings(
        HostNetworkSettings.RELAY_DEVICE,
        HostNetworkSettings.DIRECT_DEVICE,
        ownDevice,
        cniBridge,
        controlPort,
        gatewayPort,
        clusterPort,
        // A connector forwards these ports between the authority nodes.
        roles.contains(NodeRole.CLOUD) || roles.contains(NodeRole.CONNECTOR)
            ? List.of(apiPort, joinPort())
            : List.of(),
        hasIpv6(),
        !roles.contains(NodeRole.EDGE),
        dns().addresses().stream().filter(each -> !each.isV6() || hasIpv6()).toList());
  }

  private static boolean hasIpv6() {
    try {
      return Files.readString(DISABLE_IPV6).strip().equals("0");
    } catch (IOException absent) {
      return false;
    }
  }

  /** Returns the Unix domain socket on which the node answers local CLI commands. */
  public Path socket() {
    return dataDir.resolve(SOCKET);
  }

  /**
   * Returns the network interfaces that Selvedge creates. Their addresses are not underlay
   * addresses.
   */
  public Set<String> managedDevices() {
    var devices = new HashSet<>(HostNetworkSettings.TUNNEL_DEVICES);
    devices.addAll(List.of(ownDevice, cniBridge, HostNetworkSettings.OWN_DEVICE_WITH_CALICO));
    devices.add(HostNetworkSettings.OVERLAY_DEVICE);
    return Set.copyOf(devices);
  }

  /**
   * Returns a string setting that must not be blank.
   *
   * @throws IllegalArgumentException if the value is blank; the message names the setting
   */
  public static String required(Config config, String path) {
    var value = config.getString(path);
    if (value.isBlank()) {
      throw new IllegalArgumentException("selvedge.node." + path + " must be set");
    }
    return value;
  }

  /**
   * Returns a port setting.
   *
   * @throws IllegalArgumentException if the value is not from 1 to 65535; the message names the
   *     setting
   */
  public static int port(Config config, String path) {
    int port = config.getInt(path);
    if (port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "selvedge.node.%s must be a port from 1 to 65535, not %d".formatted(path, port));
    }
    return port;
  }

  private static String device(Config config, String path) {
    var name = config.getString(path);
    if (!name.matches("\\w[-\\w.]{0,14}")) {
      throw new IllegalArgumentException("selvedge.node." + path + " must be an interface name");
    }
    return name;
  }

  private static long outboxBytes(Config config) {
    long bytes = config.getBytes("outbox.bytes");
    if (bytes < OUTBOX_MIN || bytes > OUTBOX_MAX) {
      throw new IllegalArgumentException(
          "selvedge.node.outbox.bytes must be from 64KiB to 64MiB, not " + bytes);
    }
    return bytes;
  }

  private static Backoff backoff(Config config) {
    var min = positive(config, "reconcile.backoff-min");
    var max = positive(config, "reconcile.backoff-max");
    if (min.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "selvedge.node.reconcile.backoff-min must be at most backoff-max");
    }
    return Backoff.between(min, max);
  }

  private static Duration positive(Config config, String path) {
    var duration = config.getDuration(path);
    if (!duration.isPositive()) {
      throw new IllegalArgumentException("selvedge.node." + path + " must be greater than zero");
    }
    return duration;
  }
}
