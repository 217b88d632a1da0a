// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ip.TunnelRouteDriver;
import io.selvedge.driver.ipsec.CharonIpsecBackend;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Bytes;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.node.paths.IcmpProber.Purpose;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.TunnelFlightRecorder;
import io.selvedge.paths.IkeSa;
import io.selvedge.pki.IkeKeys;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.testing.TestPayloads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changes the NAT ports of a connector and of two edges, which run the real path controller, IKE
 * daemons and probers. Their NAT mappings are never published again, as if the cloud were cut off.
 */
@Tag("kernel")
class NatPortChangeNetnsIT {
  /** The limit is 10 s, which the test prints. The rest allows for an overloaded host. */
  private static final long RECOVERY_MILLIS = 15_000;

  private final NetworkNamespace internet = NetworkNamespace.create("nat-wan");
  private final List<Node> nodes = new ArrayList<>();
  private final List<AutoCloseable> resources = new ArrayList<>(List.of(internet));

  @TempDir Path dir;

  private final class Node {
    final int number;
    final NetworkNamespace host = own(NetworkNamespace.create("nat"));
    final CommandRunner commands = host.commands();
    final IkeKeys keys = IkeKeys.generate(new SecureRandom());
    final Queue<BooleanSupplier> mailbox = new ConcurrentLinkedQueue<>();
    final CharonIpsecBackend relay;
    final @Nullable CharonIpsecBackend direct;
    final TunnelPathController paths;
    long tickedAt;

    Node(int number) throws IOException {
      this.number = number;
      NetworkNamespace.wire(host, "wan", internet, "to" + number);
      internet.exec("ip address add 10.99.%d.1/24 dev to%d".formatted(number, number));
      host.exec("ip address add 192.168.%d.2/24 dev wan".formatted(number));
      host.exec("ip route add default via 10.99.%d.1 dev wan onlink".formatted(number));
      internet.exec("ip route add 192.168.%d.2 dev to%d".formatted(number, number));
      map(4500, 4500);
      var binary = Path.of("/usr/sbin/charon-systemd");
      var data = dir.resolve("n" + number);
      relay =
          start(
              number == 0
                  ? CharonSettings.connector(data, binary)
                  : CharonSettings.relay(data, binary));
      direct = number == 0 ? null : start(CharonSettings.direct(data, binary));
      var rate = new ProbeRateController(MonotonicClock::nowMillis);
      TunnelPathController.ProberFactory probers =
          (source, tos, listener) ->
              new IcmpProber(new SocketPinger(commands), source, tos, Purpose.PATH, listener, rate);
      paths =
          own(
              new TunnelPathController(
                  new TunnelPathController.Dependencies(
                      relay,
                      direct,
                      null,
                      new TunnelRouteDriver(commands),
                      new DriverOperationCounter(),
                      new TunnelFlightRecorder(MonotonicClock::nowMillis),
                      _ -> {},
                      probers,
                      probers,
                      _ -> probers,
                      UdpIkeProber::new,
                      _ -> _ -> {},
                      ConnectorDiscovery.NONE,
                      UsedPeerStore.NONE,
                      new ActiveProblems(),
                      new PodTrafficIdleTracker(MonotonicClock::nowMillis),
                      InstantSource.system()),
                  MonotonicClock::nowMillis,
                  mailbox::add));
      nodes.add(this);
    }

    CharonIpsecBackend start(CharonSettings like) throws IOException {
      var settings =
          new CharonSettings(
              like.directory(),
              like.binary(),
              List.of("ip", "netns", "exec", host.name()),
              like.port(),
              like.natPort(),
              like.table(),
              like.tablePriority(),
              like.device(),
              like.copyDscp());
      var charon = new CharonSupervisor(settings, EspBackend.USERSPACE);
      resources.add(charon::stop);
      charon.ensureRunning();
      return own(
          new CharonIpsecBackend(
              charon,
              List.of(
                  new LocalIkeKeyPair(keys.ikeKey(), Bytes.of(keys.privateKey().getEncoded())))));
    }

    /**
     * Sets the node's NAT, which accepts any sender. The public port of local port 4500 becomes
     * {@code port}, and packets to {@code forwarded} also reach that local port.
     */
    void map(int port, int forwarded) {
      internet.exec(
          "nft -f -",
          """
          table ip nat%1$d
          delete table ip nat%1$d
          table ip nat%1$d {
            chain in {
              type filter hook prerouting priority 0;
              ip daddr 10.99.%1$d.2 udp dport { 4500, 14500-14599 } udp dport != { %2$d, %3$d } drop
              ip daddr 10.99.%1$d.2 udp dport { %2$d, %3$d } udp dport set 4500
              ip daddr 10.99.%1$d.2 ip daddr set 192.168.%1$d.2
            }
            chain out {
              type filter hook postrouting priority 0;
              ip saddr 192.168.%1$d.2 udp sport 4500 udp sport set %2$d
              ip saddr 192.168.%1$d.2 ip saddr set 10.99.%1$d.2
            }
          }
          """
              .formatted(number, port, forwarded));
    }

    void apply(NodeNetworkPlan plan) throws IOException {
      var probe = new ProbePodNamespace(commands, host.name() + "-probe");
      resources.add(probe::remove);
      apply(
          new IpCommandDriver(
              commands, HostNetworkSettings.sysctls(), Fabrics.DEFAULTS.forwardingDevices(), probe),
          plan.ip());
      apply(new NftDriver(commands), plan.filter());
      apply(relay, plan.relay());
      if (direct != null) {
        apply(direct, plan.direct());
      }
      paths.setPlan(plan);
    }

    private static <R extends HostNetworkResource> void apply(
        HostConfigDriver<R> driver, SortedMap<String, PlannedHostResource<R>> desired)
        throws IOException {
      driver.apply(HostResourceDiff.between(driver.observe(desired), desired));
    }

    /** Runs the controller inside the namespace, where it opens the socket for IKE probes. */
    void poll() {
      var _ =
          host.inside(() -> {
            boolean due = MonotonicClock.nowMillis() - tickedAt >= 1_000;
            if (due) {
              tickedAt = MonotonicClock.nowMillis();
              paths.tick();
            }
            for (var task = mailbox.poll(); task != null; task = mailbox.poll()) {
              due |= task.getAsBoolean();
            }
            try {
              if (due) {
                paths.reconcile();
              }
            } catch (IOException failed) {
              throw new UncheckedIOException(failed);
            }
            return due;
          });
    }

    boolean reaches(Node other) {
      return host.succeeds(
          "ping -c 1 -W 0.2 -I %s %s"
              .formatted(Fabrics.fabricAddress(number), Fabrics.fabricAddress(other.number)));
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    resources.add(resource);
    return resource;
  }

  @AfterEach
  void delete() throws Exception {
    for (var resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void holePunchedTunnelRecoversWithoutConnector() throws Exception {
    start(1, 2);
    var initiator = nodes.getFirst();
    var responder = nodes.getLast();
    var daemon = Objects.requireNonNull(responder.direct);
    runUntil("tunnel", 40_000, () -> initiator.reaches(responder));
    assertThat(daemon.listSas()).singleElement().returns(false, IkeSa::initiator);

    // The repair reverses the roles, so the same end changes its port once in each role.
    int port = 14_500;
    for (var changed : List.of(responder, responder, initiator)) {
      rekey(Objects.requireNonNull(changed.direct), initiator, responder);
      changed.map(++port, port);
      runUntil("port " + port, RECOVERY_MILLIS, () -> initiator.reaches(responder));
      var peer = Objects.requireNonNull((changed == responder ? initiator : responder).direct);
      runUntil("one SA", 40_000, () -> daemon.listSas().size() == 1 && peer.listSas().size() == 1);
      assertThat(peer.listSas()).singleElement().returns(port, IkeSa::remotePort);
    }
  }

  @Test
  void edgeLeavesClosedPortOfConnectorBehindNat() throws Exception {
    start(0, 1);
    var connector = nodes.getFirst();
    var edge = nodes.getLast();
    runUntil("tunnel", 40_000, () -> edge.reaches(connector));
    connector.map(14_500, 4500);
    rekey(connector.relay, edge, connector);
    assertThat(edge.relay.listSas()).singleElement().returns(14_500, IkeSa::remotePort);

    // The connector's pings continue to arrive, but the replies go to the closed port.
    connector.map(14_501, 4500);
    assertThat(connector.reaches(edge)).isFalse();
    runUntil("port 14501", RECOVERY_MILLIS, () -> connector.reaches(edge));
  }

  /** Makes a daemon send two IKE requests. An initiator follows only the second to a new port. */
  private void rekey(CharonIpsecBackend daemon, Node from, Node to) throws Exception {
    long child = daemon.listSas().getFirst().newestChildId();
    daemon.rekey(child);
    long until = MonotonicClock.nowMillis() + 2_000;
    runUntil(
        "rekey",
        40_000,
        () ->
            from.reaches(to)
                && MonotonicClock.nowMillis() > until
                && daemon.listSas().getFirst().newestChildId() > child);
  }

  private void start(int... numbers) throws IOException {
    internet.exec("sysctl -w net.ipv4.ip_forward=1");
    var records =
        new ArrayList<>(
            Fabrics.of(
                List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.NATED)),
                Map.of("line", List.of(1, 2))));
    for (int number : numbers) {
      var _ = new Node(number);
    }
    for (int number : List.of(0, 1, 2)) {
      var key =
          nodes.stream()
              .filter(node -> node.number == number)
              .map(node -> node.keys)
              .findFirst()
              .orElseGet(() -> IkeKeys.generate(new SecureRandom()))
              .ikeKey();
      records.replaceAll(record ->
          record.payload() instanceof Payload.NodeGrant old && old.name().equals("node" + number)
              ? new DecodedRecord(
                  record.header(),
                  TestPayloads.grant(
                      old.name(),
                      new TreeSet<>(old.roles()),
                      old.site(),
                      "",
                      "",
                      old.fabricAddress(),
                      old.podCidrs(),
                      old.publicAddresses(),
                      old.communities(),
                      old.backbone(),
                      old.recordKey(),
                      key))
              : record);
      records.add(
          Fabrics.selfRecord(number, new NatMapping(Fabrics.underlay(number), 4500, false)));
    }

    for (var node : nodes) {
      node.apply(Fabrics.plan(node.number, Fabrics.view(records)));
    }
  }

  /** Runs all controllers until the condition is true. */
  private void runUntil(String description, long limitMillis, Callable<Boolean> condition)
      throws Exception {
    long start = MonotonicClock.nowMillis();
    while (!condition.call()) {
      assertThat(MonotonicClock.nowMillis() - start).as(description).isLessThan(limitMillis);
      nodes.forEach(Node::poll);
      Thread.sleep(50);
    }
    System.out.printf("%s after %d ms%n", description, MonotonicClock.nowMillis() - start);
  }
}
