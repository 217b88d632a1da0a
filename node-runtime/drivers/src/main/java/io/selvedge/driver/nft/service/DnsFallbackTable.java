// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsFallbackPlan;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages the nftables table that redirects DNS queries to another node while the local DNS server
 * is stopped or hung (ADR 9). The table outlives the agent, and the kernel decides for each query.
 *
 * <p>The server's state is stored in four sets, each of which is a flag with a timeout. Loopback
 * datagrams change the flags, so a heartbeat needs no nftables transaction and no disk write.
 *
 * <ul>
 *   <li>{@code alive}: the server sent a heartbeat a moment ago.
 *   <li>{@code watched}: heartbeats are expected. The flag is cleared when the socket is closed.
 *   <li>{@code closed}: the socket is closed. Queries from the host and queries to a ClusterIP
 *       depend on this flag, because the kernel cannot look up their socket before NAT.
 *   <li>{@code serving}: the server has not stopped cleanly since the last heartbeat.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class DnsFallbackTable {

  /** The interval at which the DNS server must call {@link #sendHeartbeat}. */
  public static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(2);

  /** The timeout of {@code alive}: just below the 5 s after which glibc retries a query. */
  private static final Duration ALIVE_TIMEOUT = Duration.ofMillis(4_800);

  /** The time for which a server that is stopping counts as hung. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

  /** The timeout of {@code serving}, and therefore the longest gap that can be reported. */
  private static final Duration SERVING_TIMEOUT = Duration.ofDays(12);

  private static final String SIGNAL_ADDRESS = "127.0.25.11";
  private static final int HEARTBEAT_PORT = 1;
  private static final int STOP_PORT = 2;

  /**
   * The conntrack zone of redirected UDP flows. A client that reuses its socket therefore has
   * separate conntrack entries for the two servers, and follows every change immediately.
   */
  private static final int ZONE = 25_010;

  private static final int NAT_PRIORITY = DnsNatTable.PRIORITY - 1;

  private static final String DNS = "meta l4proto { tcp, udp } th dport 53";
  private static final String FALLBACK =
      "meta l4proto { tcp, udp } th dport " + DnsFallbackPlan.PORT;

  /** The only key of each set. */
  private static final String FLAG = "meta mark & 0";

  private static final String HUNG = FLAG + " @watched " + FLAG + " != @alive ";

  private final CommandRunner commands;
  private final Duration aliveTimeout;
  private final Duration drainTimeout;

  public DnsFallbackTable(CommandRunner commands) {
    this(commands, ALIVE_TIMEOUT, DRAIN_TIMEOUT);
  }

  DnsFallbackTable(CommandRunner commands, Duration aliveTimeout, Duration drainTimeout) {
    this.commands = commands;
    this.aliveTimeout = aliveTimeout;
    this.drainTimeout = drainTimeout;
  }

  /** Signals that the DNS server answers queries. Does not block. */
  public static void sendHeartbeat() throws IOException {
    signal(HEARTBEAT_PORT);
  }

  /** Like {@link #sendHeartbeat()}, but reuses a socket from {@link #openSignalSocket}. */
  public static void sendHeartbeat(DatagramChannel socket) throws IOException {
    signal(socket, HEARTBEAT_PORT);
  }

  /** Opens a socket for heartbeats, which the caller must close. */
  public static DatagramChannel openSignalSocket() throws IOException {
    var socket = DatagramChannel.open(StandardProtocolFamily.INET);
    socket.configureBlocking(false);
    return socket;
  }

  /** Signals a clean stop. New queries are redirected, although the socket is still open. */
  public static void sendStop() throws IOException {
    signal(STOP_PORT);
  }

  private static void signal(int port) throws IOException {
    try (var socket = openSignalSocket()) {
      signal(socket, port);
    }
  }

  private static void signal(DatagramChannel socket, int port) throws IOException {
    socket.send(ByteBuffer.allocate(1), new InetSocketAddress(SIGNAL_ADDRESS, port));
  }

  /**
   * Returns the time since the last heartbeat, to the second. Returns null if the server stopped
   * cleanly or has not run since the host started.
   */
  public @Nullable Duration timeSinceHeartbeat() throws IOException {
    try (var nftables = new Nftables(commands)) {
      var remaining = nftables.expirations(NftTableName.DNS_FALLBACK, "serving");
      return remaining.isEmpty()
          ? null
          : SERVING_TIMEOUT.minusSeconds(remaining.getFirst().toSeconds());
    }
  }

  /**
   * Replaces the rules in one transaction, unless they already implement the plan. The flags are
   * preserved. Returns whether the rules were replaced.
   */
  public boolean apply(DnsFallbackPlan plan) throws IOException {
    try (var nftables = new Nftables(commands)) {
      var table = table(plan);
      if (nftables.isInstalled(table)) {
        return false;
      }
      nftables.install(table);
      return true;
    }
  }

  /** Deletes the table if it exists. */
  public void remove() throws IOException {
    try (var nftables = new Nftables(commands)) {
      nftables.delete(NftTableName.DNS_FALLBACK);
    }
  }

  private NftTable table(DnsFallbackPlan plan) {
    var flag = "typeof meta mark; size 8; flags dynamic,timeout; timeout ";
    var table =
        NftTable.builder(NftTableName.DNS_FALLBACK)
            .set("alive", flag + aliveTimeout.toMillis() + "ms")
            .set("watched", flag + "10m")
            .set("closed", flag + "90s")
            .set("serving", flag + SERVING_TIMEOUT.toSeconds() + "s");
    if (!plan.equals(DnsFallbackPlan.NONE)) {
      addDropChains(table, plan);
    }
    if (!plan.redirects().isEmpty()) {
      addRedirectChains(table, plan);
    }
    var signal = "ip daddr " + SIGNAL_ADDRESS + " udp dport ";
    var heartbeat =
        "%s%d meta skuid 0 update @alive { %s } update @watched { %3$s } update @serving { %3$s } delete @closed { %3$s } notrack"
            .formatted(signal, HEARTBEAT_PORT, FLAG);
    var stop =
        "%s%d meta skuid 0 update @closed { %s } update @watched { %3$s timeout %4$dms } delete @alive { %3$s } delete @serving { %3$s } notrack"
            .formatted(signal, STOP_PORT, FLAG, drainTimeout.toMillis());
    addBaseChains(table, plan, "output", List.of(heartbeat, stop), List.of());
    var discard = signal + "{ %d, %d } drop".formatted(HEARTBEAT_PORT, STOP_PORT);
    addBaseChains(table, plan, "prerouting", List.of(discard), listenerRules(plan));
    return table.build();
  }

  /**
   * Adds the chains that drop queries for which no socket exists. A resolver fails immediately
   * after a rejection, but retries after a timeout.
   */
  private static void addDropChains(NftTable.Builder table, DnsFallbackPlan plan) {
    var input = new ArrayList<String>();
    plan.addresses().forEach(each -> input.add(to(each) + DNS + " jump drop_local"));
    plan.listeners().forEach(each -> input.add(to(each) + FALLBACK + " jump drop_remote"));
    table.chain("drop_local", unlessListening("drop"));
    table.chain("drop_remote", List.of("socket transparent 0 return", "drop"));
    table.baseChain("input", "filter hook input priority -20", input);
  }

  /**
   * Returns rules that set the flags and issue the verdict if the DNS server has no socket for the
   * packet. A wildcard socket belongs to another program, such as dnsmasq. The test for
   * transparency is true for every ordinary socket, including those in TIME_WAIT.
   */
  private static List<String> unlessListening(String verdict) {
    var closed = "update @closed { %s } delete @watched { %1$s } ".formatted(FLAG) + verdict;
    return List.of("socket wildcard 1 " + closed, "socket transparent 0 return", closed);
  }

  /**
   * Translates the addresses of the fallback server to themselves. This hides the queries from
   * later NAT rules, such as the rule that maps the gateway address to the host's address.
   */
  private static List<String> listenerRules(DnsFallbackPlan plan) {
    return plan.listeners().stream()
        .map(each -> "%s%s dnat %s to %s".formatted(to(each), FALLBACK, family(each), each))
        .toList();
  }

  private static void addRedirectChains(NftTable.Builder table, DnsFallbackPlan plan) {
    var dnat = new ArrayList<String>();
    dnat.add("ct mark set ct mark | " + DnsFallbackPlan.CONNECTION_MARK);
    var snat = new ArrayList<String>();
    for (var each : plan.redirects()) {
      var ip = family(each.address());
      dnat.add(
          "%smeta l4proto { tcp, udp } dnat %s to %s:%d"
              .formatted(
                  to(each.address()),
                  ip,
                  each.server().isV6() ? "[" + each.server() + "]" : each.server(),
                  each.port()));
      // Tunnels accept only pod addresses, and a local pod would reply directly over the bridge.
      var clients = each.port() == DnsFallbackPlan.PORT ? "fib saddr type local " : "";
      snat.add(
          "%sct original %s daddr %s %ssnat %2$s to %s"
              .formatted(to(each.server()), ip, each.address(), clients, each.gateway()));
    }
    table.chain("to_zone", List.of("ct original zone set " + ZONE));
    table.chain("to_server", dnat);
    table.baseChain("postrouting", "nat hook postrouting priority 80", snat);
    for (var target : List.of("zone", "server")) {
      var verdict = "goto to_" + target;
      var pods =
          ImmutableCopies.concat(
              List.of(HUNG + "socket transparent 0 " + verdict), unlessListening(verdict));
      table.chain("by_socket_" + target, pods);
      table.chain("by_flags_" + target, List.of(FLAG + " @closed " + verdict, HUNG + verdict));
    }
  }

  /**
   * Adds the base chains of one hook. UDP is decided for each packet, before connection tracking,
   * and TCP for each connection. The NAT chain precedes those of Services and hostPorts.
   */
  private static void addBaseChains(
      NftTable.Builder table,
      DnsFallbackPlan plan,
      String hook,
      List<String> signalRules,
      List<String> listenerRules) {
    var source = hook.equals("prerouting") ? "iifname \"%s\" ".formatted(plan.bridge()) : "";
    // Every packet passes the raw chain, whose rules match only the signal ports and port 53.
    var raw = new ArrayList<>(List.of("th dport > 53 accept"));
    raw.addAll(signalRules);
    var nat = new ArrayList<>(listenerRules);
    for (var each : plan.redirects()) {
      var query = source + to(each.address());
      var test =
          hook.equals("prerouting") && plan.addresses().contains(each.address())
              ? "by_socket"
              : "by_flags";
      raw.add("%sudp dport 53 goto %s_zone".formatted(query, test));
      nat.add("%sudp dport 53 ct original zone %d goto to_server".formatted(query, ZONE));
      nat.add("%stcp dport 53 goto %s_server".formatted(query, test));
    }
    table.baseChain(hook + "_raw", "filter hook " + hook + " priority -310", raw);
    if (!nat.isEmpty()) {
      table.baseChain(hook + "_nat", "nat hook " + hook + " priority " + NAT_PRIORITY, nat);
    }
  }

  private static String to(IpAddress address) {
    return family(address) + " daddr " + address + " ";
  }

  private static String family(IpAddress address) {
    return address.isV6() ? "ip6" : "ip";
  }
}
