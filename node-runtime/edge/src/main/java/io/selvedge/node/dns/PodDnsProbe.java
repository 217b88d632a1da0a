// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.resolve.DnsProbeMessage;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.NftCommand;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.Cidr;
import io.selvedge.model.Immutable;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.plan.service.PodDnsAddresses;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends DNS queries from the probe pod, and finds the cause if they are not answered. Each query
 * has a new socket, because a firewall accepts an established flow even if it drops new ones.
 * Thread-safe.
 */
record PodDnsProbe(CommandRunner host, ProbePodNamespace pod) {
  private static final Duration TRACED_TIMEOUT = Duration.ofMillis(100);
  private static final int TRACED_QUERIES = 6;

  /** The transport protocols of DNS. */
  enum Transport {
    UDP,
    TCP
  }

  /**
   * A query from the probe pod in a pod CIDR to an address of the DNS server.
   *
   * @param shared whether another server may answer at the address, as NodeLocal DNSCache does at
   *     the address of {@code kube-dns}
   */
  record Target(Cidr pods, IpAddress from, IpAddress to, Transport transport, boolean shared) {}

  /**
   * A query that the node's DNS server did not answer.
   *
   * @param foreign whether another server answered
   */
  record Failure(Target target, boolean foreign) {
    /** Describes the failure without its cause. */
    String summary() {
      return (foreign
              ? "another DNS server answers the pods' queries to %s port 53 at %s"
              : "pods get no answer to DNS queries to %s port 53 at %s")
          .formatted(target.transport(), target.to());
    }
  }

  /**
   * Queries every address of the path over UDP and optionally TCP, and returns the first failure or
   * null.
   *
   * @throws IOException if the probe pod does not exist or has no address
   */
  @Nullable Failure firstFailure(PodDnsAddresses path, Duration timeout, boolean tcp)
      throws IOException {
    var targets =
        targets(path).stream()
            .filter(target -> tcp || target.transport() == Transport.UDP)
            .toList();
    return targets.isEmpty() ? null : pod.inside().call(() -> query(targets, timeout)).orElse(null);
  }

  private static List<Target> targets(PodDnsAddresses path) {
    var targets = new ArrayList<Target>();
    for (var to : Immutable.concat(path.servers(), path.clusterIps())) {
      boolean shared = !path.servers().contains(to);
      for (var pods : path.podsFor(to)) {
        var from = pods.probeAddress();
        if (from != null) {
          Stream.of(Transport.values())
              .forEach(each -> targets.add(new Target(pods, from, to, each, shared)));
        }
      }
    }
    return targets;
  }

  private static Optional<Failure> query(List<Target> targets, Duration timeout)
      throws IOException {
    for (var target : targets) {
      var from = new InetSocketAddress(target.from().toInetAddress(), 0);
      var to = new InetSocketAddress(target.to().toInetAddress(), ResolvConfReader.PORT);
      int millis = (int) timeout.toMillis();
      var response =
          target.transport() == Transport.TCP
              ? queryTcp(from, to, millis)
              : queryUdp(from, to, millis);
      if (response == null || !(target.shared() || DnsProbeMessage.isAnswer(response))) {
        return Optional.of(new Failure(target, response != null));
      }
    }
    return Optional.empty();
  }

  private static byte @Nullable [] queryUdp(
      InetSocketAddress from, InetSocketAddress to, int millis) throws IOException {
    var query = DnsProbeMessage.query();
    var response = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
    try (var socket = new DatagramSocket(from)) {
      try {
        socket.setSoTimeout(millis);
        socket.connect(to);
        socket.send(new DatagramPacket(query, query.length));
        socket.receive(response);
        return Arrays.copyOf(response.getData(), response.getLength());
      } catch (IOException unanswered) {
        return null;
      }
    }
  }

  private static byte @Nullable [] queryTcp(
      InetSocketAddress from, InetSocketAddress to, int millis) throws IOException {
    var query = DnsProbeMessage.query();
    var framed = ByteBuffer.allocate(2 + query.length).putShort((short) query.length).put(query);
    try (var socket = new Socket()) {
      socket.bind(from);
      try {
        socket.setSoTimeout(millis);
        socket.connect(to, millis);
        socket.getOutputStream().write(framed.array());
        var in = new DataInputStream(socket.getInputStream());
        return in.readNBytes(in.readUnsignedShort());
      } catch (IOException unanswered) {
        return null;
      }
    }
  }

  /** Describes a failure with its cause and fix. Blocks for about two seconds. */
  Problem diagnose(PodDnsAddresses path, Failure failure) throws IOException {
    var target = failure.target();
    if (failure.foreign()) {
      return Problem.error(
          failure.summary(),
          "stop the other program ('ss -lntup sport = :53'), or remove the early NAT rule that"
              + " redirects the queries ('nft list ruleset')");
    }
    var queries = new Flow(target.from(), target.to());
    var responses = new Flow(path.serverFor(target.to()), target.from());
    var trace = new NftPacketTracer(host).trace(List.of(queries, responses), () -> repeat(target));
    for (var flow : List.of(queries, responses)) {
      boolean inbound = flow.equals(queries);
      var result = trace.of(flow);
      var drop = result.dropped();
      var prefix = failure.summary() + (inbound ? ": the queries" : ": the responses");
      if (drop != null) {
        return FirewallDropExplainer.dropped(
            prefix, drop, drop.isManaged() ? "" : "run: " + fix(drop, target, inbound));
      }
      if (result.seen() && !result.left() && LegacyIptables.mayDrop(host, target.to().isV6())) {
        var chain = inbound ? "INPUT" : "OUTPUT";
        return FirewallDropExplainer.dropped(
            prefix,
            "iptables-legacy, most likely in chain " + chain,
            "run: " + iptables("-legacy", chain, target, inbound));
      }
    }
    return Problem.error(
        "%s, and no nftables rule drops them".formatted(failure.summary()),
        "check that the host has the address %s, that no other program uses the port ('ss -lntup sport = :53'), that no early NAT rule redirects the queries, and that the conntrack table is not full"
            .formatted(responses.from()));
  }

  private void repeat(Target target) {
    try {
      for (int i = 0; i < TRACED_QUERIES; i++) {
        var _ = pod.inside().call(() -> query(List.of(target), TRACED_TIMEOUT));
        LockSupport.parkNanos(TRACED_TIMEOUT.toNanos());
      }
    } catch (IOException noProbePod) {
      // The trace is then empty, which the diagnosis handles.
    }
  }

  /** Returns the command that allows the pods' DNS traffic, for the tool that owns the chain. */
  private String fix(Drop drop, Target target, boolean inbound) throws IOException {
    var pods = target.pods();
    if (inbound && drop.table().endsWith(" firewalld")) {
      return ("firewall-cmd --permanent --add-rich-rule='rule family=%s source address=%s"
              + " service name=dns accept' && firewall-cmd --reload")
          .formatted(pods.isV6() ? "ipv6" : "ipv4", pods);
    }
    if (drop.table().matches("ip6? (filter|raw|mangle)")) {
      var ufwChain = pods.isV6() ? "ufw6-user-input" : "ufw-user-input";
      if (inbound
          && !new NftCommand(host)
              .listIfPresent("chain " + drop.table() + " " + ufwChain)
              .isEmpty()) {
        return "ufw prepend allow from %s to any port 53".formatted(pods);
      }
      // Tables with these names and lower-case chains are usually written with nft(8).
      if (!drop.chain().equals(drop.chain().toLowerCase(Locale.ROOT))) {
        var table = drop.table().substring(drop.table().indexOf(' ') + 1);
        return iptables(" -t " + table, drop.chain(), target, inbound);
      }
    }
    return "nft 'insert rule %s %s %s %s %s meta l4proto { tcp, udp } th %s 53 accept'"
        .formatted(
            drop.table(),
            drop.chain(),
            pods.isV6() ? "ip6" : "ip",
            inbound ? "saddr" : "daddr",
            pods,
            inbound ? "dport" : "sport");
  }

  private static String iptables(String suffix, String chain, Target target, boolean inbound) {
    return "for p in udp tcp; do %s%s -I %s %s %s -p $p %s 53 -j ACCEPT; done"
        .formatted(
            target.pods().isV6() ? "ip6tables" : "iptables",
            suffix,
            chain,
            inbound ? "-s" : "-d",
            target.pods(),
            inbound ? "--dport" : "--sport");
  }
}
