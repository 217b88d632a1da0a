// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.resolve.DnsProbeMessage;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.plan.service.NodeDnsServerAddresses;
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
              : "pods get no answer from %s port 53 at %s")
          .formatted(target.transport(), target.to());
    }
  }

  /**
   * Queries every address of the path over UDP and optionally TCP, and returns the first failure or
   * null.
   *
   * @throws IOException if the probe pod does not exist or has no address
   */
  @Nullable Failure firstFailure(NodeDnsServerAddresses path, Duration timeout, boolean tcp)
      throws IOException {
    var targets =
        targets(path).stream()
            .filter(target -> tcp || target.transport() == Transport.UDP)
            .toList();
    return targets.isEmpty() ? null : pod.inside().call(() -> query(targets, timeout)).orElse(null);
  }

  private static List<Target> targets(NodeDnsServerAddresses path) {
    var targets = new ArrayList<Target>();
    for (var to : ImmutableCopies.concat(path.servers(), path.clusterIps())) {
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

  /**
   * Describes a failure. If the host's firewall is the cause, it adds the drops to a list and
   * returns null. Blocks for about two seconds.
   */
  @Nullable Problem diagnose(
      NodeDnsServerAddresses path, Failure failure, List<BlockedTraffic> blocked)
      throws IOException {
    var target = failure.target();
    if (failure.foreign()) {
      return Problem.error(failure.summary(), "stop the program that 'ss -lntup sport = :53' shows")
          .withDetails("if there is none, look for an early NAT rule in 'nft list ruleset'");
    }
    var queries = new Flow(target.from(), target.to());
    var responses = new Flow(path.serverFor(target.to()), target.from());
    var trace = new NftPacketTracer(host).trace(List.of(queries, responses), () -> repeat(target));
    if (blocked.addAll(trace.blocked(RequiredTraffic.DNS, List.of(queries, responses)))) {
      return null;
    }
    return Problem.symptom(failure.summary())
        .withDetails(
            "the host needs the address " + responses.from(),
            "look for another program on port 53, an early NAT rule or a full conntrack table");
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
}
