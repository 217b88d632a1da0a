// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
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
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.paths.IcmpProber.Purpose;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.TunnelFlightRecorder;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.pki.IkeKeys;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestConnectors;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Connects the connectors of three clusters with the real path controller, IKE daemon, prober,
 * routes and packet filter.
 */
@Tag("slow")
class ClusterTunnelsNetnsIT {
  private final TestConnectors set = new TestConnectors(false);
  private final NetworkNamespace internet = NetworkNamespace.create("clusters-wan");
  private final List<Connector> connectors = new ArrayList<>();

  @TempDir Path dir;

  private final class Connector {
    final TestCluster cluster;
    final NetworkNamespace host = NetworkNamespace.create("clusters");
    final CommandRunner commands = host.commands();
    final ProbePodNamespace probe = new ProbePodNamespace(commands, host.name() + "-probe");
    final Queue<BooleanSupplier> mailbox = new ConcurrentLinkedQueue<>();
    final DriverOperationCounter ledger = new DriverOperationCounter();
    final CharonSupervisor charon;
    final CharonIpsecBackend ipsec;
    TunnelPathController paths;
    long tickedAt;

    Connector(TestCluster cluster) {
      this.cluster = cluster;
      var keys = IkeKeys.generate(new SecureRandom());
      set.setKey(cluster, 0, keys.ikeKey());
      set.setKey(cluster, 1, IkeKeys.generate(new SecureRandom()).ikeKey());
      NetworkNamespace.wire(host, "wan", internet, cluster.name());
      internet.exec("ip link set %s master wan".formatted(cluster.name()));
      host.exec("ip address add %s/24 dev wan".formatted(cluster.publicAddress()));
      var settings =
          new CharonSettings(
              dir.resolve(cluster.name()),
              Path.of("/usr/sbin/charon-systemd"),
              List.of("ip", "netns", "exec", host.name()));
      charon = new CharonSupervisor(settings, EspBackend.AUTO);
      ipsec =
          new CharonIpsecBackend(
              charon,
              List.of(
                  new LocalIkeKeyPair(keys.ikeKey(), Bytes.of(keys.privateKey().getEncoded()))));
      paths = newController();
      connectors.add(this);
    }

    TunnelPathController newController() {
      return new TunnelPathController(
          new TunnelPathController.Dependencies(
              ipsec,
              null,
              null,
              new TunnelRouteDriver(commands),
              ledger,
              new TunnelFlightRecorder(MonotonicClock::nowMillis),
              input -> {
                if (input
                    instanceof NodeAgentInputEvent.LocalRecordChanged(RemoteClusterRoutes routes)) {
                  set.setReport(cluster, 0, routes);
                }
              },
              probers(Purpose.PATH),
              probers(Purpose.CONNECTOR),
              kind ->
                  probers(
                      kind == RemoteClusterProbeKind.SLOW ? Purpose.IDLE_CLUSTER : Purpose.CLUSTER),
              UdpIkeProber::new,
              _ -> _ -> {},
              ConnectorDiscovery.NONE,
              UsedPeerStore.NONE,
              new ActiveProblems(),
              new PodTrafficIdleTracker(MonotonicClock::nowMillis),
              InstantSource.system()),
          MonotonicClock::nowMillis,
          mailbox::add);
    }

    TunnelPathController.ProberFactory probers(Purpose purpose) {
      return (source, tos, listener) ->
          new IcmpProber(
              new SocketPinger(commands),
              source,
              tos,
              purpose,
              listener,
              new ProbeRateController(MonotonicClock::nowMillis));
    }

    void applyPlan() throws IOException {
      var plan = set.plan(cluster, 0);
      charon.ensureRunning();
      var forwarders = Fabrics.DEFAULTS.forwardingDevices();
      apply(
          new IpCommandDriver(commands, HostNetworkSettings.sysctls(), forwarders, probe),
          plan.ip());
      apply(new NftDriver(commands), plan.filter());
      apply(ipsec, plan.relay());
      paths.setPlan(plan);
    }

    void poll() throws IOException {
      boolean due = MonotonicClock.nowMillis() - tickedAt >= 1_000;
      if (due) {
        tickedAt = MonotonicClock.nowMillis();
        paths.tick();
      }
      for (var task = mailbox.poll(); task != null; task = mailbox.poll()) {
        due |= task.getAsBoolean();
      }
      if (due) {
        paths.reconcile();
      }
    }

    boolean sees(Connector other, State state) {
      var path = paths.clusterPaths().get(other.cluster.name());
      return path != null && path.route().state() == state;
    }

    List<Long> saIds(Connector other) throws IOException {
      return ipsec.listSas().stream()
          .filter(
              sa -> IkeSaQueries.isUsable(sa) && sa.remoteId().endsWith("@" + other.cluster.name()))
          .map(sa -> sa.children().getFirst().id())
          .toList();
    }

    void pingPods(Connector other) {
      host.exec("ping -c 1 -W 5 " + other.cluster.pods(0).gateway());
    }

    /** Drops the packets that match an nftables expression, in place of any earlier match. */
    void block(String match) {
      host.exec(
          "nft -f -",
          "table inet cut\ndelete table inet cut\ntable inet cut { chain in { type filter hook input priority -500; %s drop; }; }\n"
              .formatted(match));
    }
  }

  private static <R extends HostNetworkResource> void apply(
      HostConfigDriver<R> driver, SortedMap<String, PlannedHostResource<R>> desired)
      throws IOException {
    driver.apply(HostResourceDiff.between(driver.observe(desired), desired));
  }

  /** Runs all controllers until the condition is true. */
  private void runUntil(String description, Callable<Boolean> condition) throws Exception {
    long start = MonotonicClock.nowMillis();
    while (!condition.call()) {
      assertThat(MonotonicClock.nowMillis() - start)
          .as(() ->
              description
                  + ": "
                  + connectors.stream().map(each -> each.paths.clusterPaths()).toList())
          .isLessThan(40_000);
      for (var connector : connectors) {
        connector.poll();
      }
      Thread.sleep(50);
    }
  }

  @AfterEach
  void delete() throws IOException {
    for (var connector : connectors) {
      connector.paths.close();
      connector.charon.stop();
      connector.ipsec.close();
      connector.probe.remove();
      connector.host.close();
    }
    internet.close();
  }

  @Test
  void connectsFailsOverToHostAndFollowsAddressChangeWithoutHost() throws Exception {
    internet.exec("ip link add wan up type bridge");
    var beijing = new Connector(BEIJING);
    var shanghai = new Connector(SHANGHAI);
    var suzhou = new Connector(SUZHOU);
    for (var connector : connectors) {
      connector.applyPlan();
    }

    // Both members initiate at the same time.
    for (var member : List.of(shanghai, suzhou)) {
      member.ipsec.initiate(
          set.plan(member.cluster, 0).clusterPaths().tunnels().getLast().outbound().getFirst());
    }
    runUntil(
        "one direct tunnel",
        () ->
            shanghai.sees(suzhou, State.DIRECT)
                && suzhou.sees(shanghai, State.DIRECT)
                && beijing.sees(suzhou, State.DIRECT)
                && shanghai.saIds(suzhou).size() == 1
                && suzhou.saIds(shanghai).size() == 1);
    shanghai.pingPods(suzhou);

    // Neither a new address in the profile nor a restart changes the tunnel or a route.
    var sas = shanghai.saIds(suzhou);
    var routes = new TunnelRouteDriver(shanghai.commands).observe();
    set.setAddresses(SUZHOU, "198.51.100.99");
    shanghai.paths.close();
    shanghai.paths = shanghai.newController();
    shanghai.applyPlan();
    shanghai.paths.reconcile();
    assertThat(new TunnelRouteDriver(shanghai.commands).observe()).isEqualTo(routes);
    long until = MonotonicClock.nowMillis() + 3_000;
    runUntil("three seconds", () -> MonotonicClock.nowMillis() > until);
    assertThat(shanghai.saIds(suzhou)).isEqualTo(sas);

    shanghai.block("ip saddr " + SUZHOU.publicAddress());
    runUntil(
        "relay",
        () -> shanghai.sees(suzhou, State.RELAYED) && suzhou.sees(shanghai, State.RELAYED));
    shanghai.pingPods(suzhou);

    beijing.block("iifname wan");
    runUntil("no path", () -> shanghai.sees(suzhou, State.DOWN));

    // Shanghai cannot reach the address in Suzhou's profile, so Suzhou has to initiate.
    suzhou.host.exec("ip address flush dev wan");
    suzhou.host.exec("ip address add 198.51.100.77/24 dev wan");
    runUntil(
        "new address",
        () -> shanghai.sees(suzhou, State.DIRECT) && suzhou.sees(shanghai, State.DIRECT));
    suzhou.pingPods(shanghai);
  }
}
