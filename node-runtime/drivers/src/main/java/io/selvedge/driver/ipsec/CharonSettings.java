// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The executable, file locations, ports and routing settings of one IKE daemon.
 *
 * @param directory the daemon's own directory for its configuration, socket, log and PID file; it
 *     must be short, because Unix socket paths are limited to 107 bytes
 * @param binary the path of charon-systemd
 * @param launcher the prefix for the daemon's command line; if empty, the daemon runs in the
 *     namespaces of this process
 * @param port the IKE port; 0 lets the kernel choose, for a daemon that only initiates
 * @param natPort the port for IKE and ESP in UDP (NAT traversal); 0 lets the kernel choose
 * @param table the routing table in which the daemon installs its tunnel routes
 * @param tablePriority the priority of the routing rule for that table
 * @param device the name of the tunnel device; with libipsec, daemons number their devices in start
 *     order
 * @param copyDscp whether the outer header of an ESP packet gets the DSCP of the inner header
 */
public record CharonSettings(
    Path directory,
    Path binary,
    List<String> launcher,
    int port,
    int natPort,
    int table,
    int tablePriority,
    String device,
    boolean copyDscp) {
  /**
   * A routing rule priority that is evaluated before the main routing table. Tunnel routes thus
   * take precedence over the main table's unreachable routes, which prevent unencrypted traffic to
   * pod prefixes.
   */
  private static final int BEFORE_MAIN = 220;

  /**
   * A routing rule priority that is evaluated after the main routing table. Normal pod traffic
   * never reaches such a rule, because the main table has unreachable routes for the pod prefixes.
   * Only health probes use the daemon's routing table.
   */
  private static final int AFTER_MAIN = 40_000;

  private static final int MAX_SOCKET_PATH_LENGTH = 107;

  /** The name of Selvedge's strongSwan plugin for ESP. */
  static final String ESP_PLUGIN = "selvedge-esp";

  /** The line that shows a later agent that the daemon's connections and SAs copy the DSCP. */
  static final String COPY_DSCP_COMMENT = "# The connections copy the DSCP.\n";

  private static final String LIBIPSEC = "kernel-libipsec";
  private static final String FALLBACK_COMMENT = "# Fallback: ";
  private static final Path HOST_DAEMON = Path.of("/usr/sbin/charon-systemd");

  public CharonSettings {
    directory = directory.toAbsolutePath();
    launcher = List.copyOf(launcher);
    int length = directory.resolve("charon.vici").toString().length();
    if (length > MAX_SOCKET_PATH_LENGTH) {
      throw new IllegalArgumentException(
          ("the socket path %s/charon.vici has %d characters, but the"
                  + " limit for Unix sockets is %d; use a shorter data-dir")
              .formatted(directory, length, MAX_SOCKET_PATH_LENGTH));
    }
  }

  /**
   * Creates settings for a single daemon that handles all tunnels and accepts connections on the
   * standard IKE ports.
   */
  public CharonSettings(Path directory, Path binary, List<String> launcher) {
    this(
        directory,
        binary,
        launcher,
        500,
        4500,
        HostNetworkSettings.RELAY_TABLE,
        BEFORE_MAIN,
        HostNetworkSettings.RELAY_DEVICE,
        false);
  }

  /**
   * Returns the settings for a connector's main daemon, which runs in this process's network
   * namespace and stores its files under the node's data directory.
   */
  public static CharonSettings connector(Path dataDir, Path binary) {
    return new CharonSettings(daemonDir(dataDir, "charon"), binary, List.of());
  }

  /**
   * Returns the settings for one of a connector's worker daemons, each of which accepts connections
   * on its own port.
   */
  public static CharonSettings worker(Path dataDir, Path binary, IkeWorkerDaemon worker) {
    return new CharonSettings(
        daemonDir(dataDir, "ike-" + worker.number()),
        binary,
        List.of(),
        0,
        worker.port(),
        worker.table(),
        BEFORE_MAIN,
        worker.device(),
        false);
  }

  /**
   * Returns the settings of every daemon that a node of any role can run, in reverse start order.
   */
  public static List<CharonSettings> all(Path dataDir, Path binary) {
    return Stream.concat(
            IkeWorkerDaemon.ALL.reversed().stream().map(each -> worker(dataDir, binary, each)),
            Stream.of(endToEnd(dataDir, binary), direct(dataDir, binary), relay(dataDir, binary)))
        .toList();
  }

  /**
   * Returns the settings for the daemon that initiates a node's tunnels to its connectors. This
   * daemon accepts no incoming connections.
   */
  public static CharonSettings relay(Path dataDir, Path binary) {
    return new CharonSettings(
        daemonDir(dataDir, "charon"),
        binary,
        List.of(),
        0,
        0,
        HostNetworkSettings.RELAY_TABLE,
        BEFORE_MAIN,
        HostNetworkSettings.RELAY_DEVICE,
        false);
  }

  /**
   * Returns the settings for the IKE daemon that handles a node's direct tunnels to its peers. The
   * daemon's own routes are not used for normal traffic. Traffic enters a direct tunnel only after
   * the node agent has installed a route for it.
   */
  public static CharonSettings direct(Path dataDir, Path binary) {
    return new CharonSettings(
        daemonDir(dataDir, "direct"),
        binary,
        List.of(),
        500,
        4500,
        HostNetworkSettings.DIRECT_TABLE,
        AFTER_MAIN,
        HostNetworkSettings.DIRECT_DEVICE,
        false);
  }

  /** Returns the settings for the daemon that handles an edge's tunnels through relays. */
  public static CharonSettings endToEnd(Path dataDir, Path binary) {
    return new CharonSettings(
        daemonDir(dataDir, "e2e"),
        binary,
        List.of(),
        0,
        HostNetworkSettings.END_TO_END_PORT,
        HostNetworkSettings.END_TO_END_TABLE,
        AFTER_MAIN,
        HostNetworkSettings.END_TO_END_DEVICE,
        false);
  }

  public CharonSettings withCopyDscp(boolean copy) {
    return new CharonSettings(
        directory, binary, launcher, port, natPort, table, tablePriority, device, copy);
  }

  boolean isEndToEnd() {
    return table == HostNetworkSettings.END_TO_END_TABLE;
  }

  private static Path daemonDir(Path dataDir, String daemon) {
    return dataDir.toAbsolutePath().resolve(daemon);
  }

  public Path configuration() {
    return directory.resolve("strongswan.conf");
  }

  public Path socket() {
    return directory.resolve("charon.vici");
  }

  public Path log() {
    return directory.resolve("charon.log");
  }

  /**
   * Returns the file for the daemon's standard output and standard error, which has the messages
   * written while its log is not open.
   */
  Path output() {
    return directory.resolve("charon.out");
  }

  /** Returns the file to which the ESP plugin writes its drop counters, at most once a minute. */
  Path dropCounters() {
    return directory.resolve("drops");
  }

  Path pid() {
    return directory.resolve("charon.pid");
  }

  /**
   * Returns the {@code if_id} of the daemon's XFRM interface. The value is high, to avoid IDs that
   * other programs allocate sequentially.
   */
  int interfaceId() {
    return 0x5e1e0000 + table;
  }

  /** Returns whether the daemon is the host's own, whose package lacks the ESP plugin. */
  boolean isHostDaemon() {
    return binary.equals(HOST_DAEMON);
  }

  /** Returns the ESP plugin that a checkout has built for this daemon, or null. */
  @Nullable Path checkoutPlugin() {
    var dist = System.getProperty("selvedge.dist");
    var file = dist == null ? null : Path.of(dist, "libstrongswan-" + ESP_PLUGIN + ".so");
    return file != null && isHostDaemon() && Files.exists(file) ? file.toAbsolutePath() : null;
  }

  /** Returns the selection for which {@link #renderConfig} has rendered a configuration. */
  static ActiveEspBackend parseConfig(String config) {
    var lines = config.lines().toList();
    var reason = lines.stream().filter(line -> line.startsWith(FALLBACK_COMMENT)).findFirst();
    var load = String.join("", lines.stream().filter(line -> line.startsWith("  load =")).toList());
    return new ActiveEspBackend(
        load.contains(ESP_PLUGIN)
            ? EspBackend.USERSPACE
            : load.contains(LIBIPSEC) ? EspBackend.LIBIPSEC : EspBackend.KERNEL,
        reason.map(line -> line.substring(FALLBACK_COMMENT.length())).orElse(null));
  }

  /**
   * Renders strongswan.conf. The plugin order matters, because the first plugin that supports
   * encryption is used. The daemon skips the plugins that are not installed, but exits without the
   * ESP plugin.
   */
  String renderConfig(ActiveEspBackend esp) {
    return """
    # Generated by Selvedge each time it starts the daemon. Manual changes are overwritten.
    %s%sswanctl {
        load = random
    }
    charon-systemd {
      # The journal would only repeat the log file.
      journal {
        default = -1
      }
    }
    charon {
      load_modular = no
      # Prefer aesni: openssl looks up the cipher for each packet. It is the fallback on ARM.
      load = random nonce aesni openssl pem pkcs1 pkcs8 pubkey kdf drbg ml \
    %s vici counters
      install_virtual_ip = no
      port = %d
      port_nat_t = %d
      routing_table = %d
      routing_table_prio = %d
      # Give up an exchange after about 25 s, and reconnect within 2 s of its return.
      retransmit_timeout = 1.0
      retransmit_base = 1.4
      retransmit_tries = 12
      retransmit_limit = 2
      make_before_break = yes
      # The messages of ML-KEM must also pass narrow paths that drop IP fragments.
      fragment_size = 1000
      # A peer could otherwise direct IKE packets to any address (RFC 5685).
      follow_redirects = no
      # If the peer's outdated plan rejects the CHILD_SA, the IKE SA would stay bound to that plan.
      close_ike_on_child_failure = yes
      keep_alive = 20s
      # Without a hash table, each message is compared with every IKE SA.
      ikesa_table_size = 256
      # Many edges can share one NAT address. Above these limits, require cookies, then drop.
      dos_protection = yes
      cookie_threshold = 500
      cookie_threshold_ip = 200
      block_threshold = 400
      # Under load, drop IKE_SA_INIT requests, which peers retransmit. Queued requests would delay
      # dead peer detection and VICI until established tunnels and the daemon appeared to be down.
      init_limit_job_load = 16
      # Off on connectors, which would otherwise read all routes for each SA on every route change.
      process_route = %s
      plugins {
        openssl {
          load_legacy = no
        }
        vici {
          socket = unix://%s
        }
        selvedge-esp {
          device = %s
          mtu = %d
          nested_port = %d
          drop_file = %s
        }
      }
      filelog {
        main {
          path = %s
          default = 1
          append = yes
          flush_line = yes
          time_add_ms = yes
          time_format = %%Y-%%m-%%dT%%H:%%M:%%S
        }
      }
    }
    """
        .formatted(
            copyDscp ? COPY_DSCP_COMMENT : "",
            esp.fallbackReason() == null ? "" : FALLBACK_COMMENT + esp.fallbackReason() + "\n",
            switch (esp.backend()) {
              case USERSPACE -> ESP_PLUGIN + "! kernel-netlink";
              case LIBIPSEC -> LIBIPSEC + " kernel-netlink socket-default";
              case KERNEL, AUTO -> "kernel-netlink socket-default";
            },
            port,
            natPort,
            table,
            tablePriority,
            isEndToEnd() || (natPort != 0 && tablePriority == BEFORE_MAIN) ? "no" : "yes",
            socket(),
            device,
            HostNetworkSettings.TUNNEL_MTU,
            HostNetworkSettings.END_TO_END_PORT,
            dropCounters(),
            log());
  }
}
