// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.typed.ActorRef;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.driver.memory.MemoryIkeNetwork;
import io.selvedge.driver.memory.MemoryIpsec;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the paths actor with in-memory drivers, as a peer's path changes from relayed to direct and
 * back.
 */
class PathControllerActorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ActorTestKit kit = ActorTestKit.create();
  private final SmallFabric fabric = new SmallFabric("127.0.83.0/24", 2);
  private final NodeNetworkPlan plan = fabric.plan(1);
  private final MemoryIkeNetwork relayNetwork = new MemoryIkeNetwork(InstantSource.system());
  private final MemoryIkeNetwork directNetwork = new MemoryIkeNetwork(InstantSource.system());
  private final MemoryIpsec relay = ipsec(relayNetwork, 1);
  private final MemoryIpsec direct = ipsec(directNetwork, 1);
  private final MemoryDriver<KernelIpResource> routes = new MemoryDriver<>("ip");
  private final NodeStatusRegistry statusRegistry = new NodeStatusRegistry();
  private final DriverOperationCounter ledger = new DriverOperationCounter();

  private final AtomicBoolean busy = new AtomicBoolean();

  private final List<NodeAgentInputEvent> inputs = new CopyOnWriteArrayList<>();
  private final List<IpAddress> recheckedAddresses = new CopyOnWriteArrayList<>();

  /** The listeners for probe results, keyed by the TOS value of the probes. */
  private final Map<Integer, IcmpProber.Listener> probeListeners = new ConcurrentHashMap<>();

  private ActorRef<PathControllerActor.Command> actor = kit.system().deadLetters().unsafeUpcast();

  @BeforeEach
  void start() throws IOException {
    load(relay, plan.relay());
    load(direct, plan.direct());
    load(ipsec(relayNetwork, 0), fabric.plan(0).relay());
    load(ipsec(directNetwork, 2), fabric.plan(2).direct());
    actor =
        kit.spawn(
            PathControllerActor.create(
                new TunnelPathController.Dependencies(
                    relay,
                    direct,
                    null,
                    routes,
                    ledger,
                    statusRegistry.flightRecorder(),
                    inputs::add,
                    (_, tos, answered) -> {
                      probeListeners.put(tos, answered);
                      return new FakeProber();
                    },
                    (_, _, _) -> new FakeProber(),
                    _ -> (_, _, _) -> new FakeProber(),
                    _ -> new FakeIkeProber(),
                    _ -> _ -> {},
                    ConnectorDiscovery.NONE,
                    UsedPeerStore.NONE,
                    new ActiveProblems(),
                    new PodTrafficIdleTracker(MonotonicClock::nowMillis),
                    InstantSource.system()),
                statusRegistry,
                busy::get,
                MonotonicClock::nowMillis));
    actor.tell(new PathControllerActor.PlanApplied(plan));
  }

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void usesRelayUntilDirectPathIsVerified() {
    establishDirectPath();
    assertThat(statusRegistry.paths().complete()).isTrue();
  }

  private void establishDirectPath() {
    awaitPath(PathType.RELAY);
    await().atMost(TIMEOUT).until(() -> hasChildSa(direct));
    assertThat(directRoutes()).isEmpty();
    deliverProbeReply(KernelIpResource.PROBE_TOS, 2);
    deliverProbeReply(KernelIpResource.PROBE_TOS, 2);
    awaitPath(PathType.LAN);
    assertThat(directRoutes())
        .containsExactly(
            "route 10.244.2.0/24 table 219 dev ipsec1 src 10.244.1.1",
            "route 127.0.83.12/32 table 219 dev ipsec1 src 127.0.83.11");
  }

  @Test
  void reachesDirectPathOnOverloadedHost() {
    busy.set(true);
    establishDirectPath();
  }

  @Test
  void fallsBackToRelayAndKeepsTunnelWhenProbesFail() {
    establishDirectPath();
    for (int i = 0; i < 12; i++) {
      Objects.requireNonNull(probeListeners.get(KernelIpResource.PROBE_TOS))
          .missed(fabric.address(2));
      deliverProbeReply(0, 0);
      deliverProbeReply(KernelIpResource.RELAY_PROBE_TOS, 2);
    }
    awaitPath(PathType.RELAY);
    assertThat(directRoutes()).isEmpty();
    assertThat(hasChildSa(direct)).isTrue();
    assertThat(Objects.requireNonNull(ledger.entries().get("ip")).lastCause())
        .contains("does not respond to probes");
    assertThat(inputs)
        .containsOnlyOnce(new NodeAgentInputEvent.FellBackToRelay(SmallFabric.subject(2)));
  }

  @Test
  void probesImmediatelyWhenPeerLeavesDirectPath() {
    establishDirectPath();
    assertThat(recheckedAddresses).isEmpty();
    actor.tell(new PathControllerActor.ProbeDirectPath(SmallFabric.subject(2)));
    await()
        .atMost(Duration.ofSeconds(3))
        .until(() -> recheckedAddresses.contains(fabric.address(2)));
  }

  @Test
  void keepsExistingRoutesWhenActorRestarts() {
    establishDirectPath();
    kit.stop(actor);
    int before = routes.operations();
    startNewActor(kit, MonotonicClock::nowMillis);
    awaitPath(PathType.LAN);
    assertThat(routes.operations()).isEqualTo(before);
  }

  @Test
  void pollsRarelyWhileIdleAndResumesWhenProbesSpeedUp() {
    establishDirectPath();
    kit.stop(actor);
    var manual = ActorTestKit.create(ManualTime.config());
    try {
      startNewActor(manual, () -> 0);
      pollsIn(manual, 10);

      assertThat(pollsIn(manual, 18)).isEqualTo(5);

      for (int i = 0; i < 1_000; i++) {
        deliverProbeReply(KernelIpResource.PROBE_TOS, 2);
      }
      pollsIn(manual, 1);
      assertThat(pollsIn(manual, 4)).isGreaterThanOrEqualTo(3);
    } finally {
      manual.shutdownTestKit();
    }
  }

  @Test
  void reconcilesOnceForAllMessagesThatQueuedUpDuringStall() {
    establishDirectPath();
    kit.stop(actor);
    var manual = ActorTestKit.create(ManualTime.config());
    var stall = new Semaphore(1);
    try {
      startNewActor(
          manual,
          () -> {
            stall.acquireUninterruptibly();
            stall.release();
            return 0;
          });
      pollsIn(manual, 2);
      inputs.clear();

      stall.acquireUninterruptibly();
      for (int i = 0; i < 20; i++) {
        ManualTime.get(manual.system()).timePasses(Duration.ofSeconds(1));
        actor.tell(new PathControllerActor.RecheckRoutes());
        actor.tell(new PathControllerActor.SetPathMtu(fabric.address(2), 1_300 + i));
      }
      stall.release();
      awaitQueuedMessages();

      // The first message may have queued its reconciliation before the others arrived.
      assertThat(polls()).isBetween(1L, 2L);
    } finally {
      manual.shutdownTestKit();
    }
  }

  /** Advances the actor's timers, and returns how often the actor has listed the SAs. */
  private long pollsIn(ActorTestKit manual, int seconds) {
    inputs.clear();
    for (int i = 0; i < seconds; i++) {
      ManualTime.get(manual.system()).timePasses(Duration.ofSeconds(1));
      awaitQueuedMessages();
    }
    return polls();
  }

  private long polls() {
    return inputs.stream().filter(NodeAgentInputEvent.PathsObserved.class::isInstance).count();
  }

  /** Waits for the actor's queued messages, and then for those that it has sent to itself. */
  private void awaitQueuedMessages() {
    for (int round = 0; round < 2; round++) {
      recheckedAddresses.clear();
      actor.tell(new PathControllerActor.ProbeDirectPath(SmallFabric.subject(2)));
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> !recheckedAddresses.isEmpty());
    }
  }

  private void startNewActor(ActorTestKit system, LongSupplier millis) {
    var now = new AtomicLong();
    var activity =
        new PodTrafficIdleTracker(() -> now.addAndGet(PodTrafficIdleTracker.IDLE_AFTER_MILLIS));
    activity.monitoredIf(() -> true);
    var parts =
        new TunnelPathController.Dependencies(
            relay,
            direct,
            null,
            routes,
            new DriverOperationCounter(),
            statusRegistry.flightRecorder(),
            inputs::add,
            (_, tos, listener) -> {
              probeListeners.put(tos, listener);
              return new FakeProber();
            },
            (_, _, _) -> new FakeProber(),
            _ -> (_, _, _) -> new FakeProber(),
            _ -> new FakeIkeProber(),
            _ -> _ -> {},
            ConnectorDiscovery.NONE,
            UsedPeerStore.NONE,
            new ActiveProblems(),
            activity,
            InstantSource.system());
    statusRegistry.publish(new NodeStatusRegistry.PeerPaths(new TreeMap<>(), false));
    actor = system.spawn(PathControllerActor.create(parts, statusRegistry, busy::get, millis));
    actor.tell(new PathControllerActor.PlanApplied(plan));
  }

  /**
   * Returns the routes of direct paths. Omits the routes to the connector, which exist as long as
   * the connector's tunnel does.
   */
  private List<String> directRoutes() {
    return routes.observe().stream()
        .map(KernelIpResource::key)
        .filter(key -> key.contains("table 219 dev ipsec1"))
        .toList();
  }

  private void deliverProbeReply(int tos, int node) {
    Objects.requireNonNull(probeListeners.get(tos)).answered(fabric.address(node), 0);
  }

  private void awaitPath(PathType expected) {
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          var path = statusRegistry.paths().peers().get("node2");
          return path != null && path.type() == expected;
        });
  }

  private static boolean hasChildSa(MemoryIpsec ipsec) {
    return ipsec.listSas().stream().anyMatch(ikeSa -> !ikeSa.children().isEmpty());
  }

  private MemoryIpsec ipsec(MemoryIkeNetwork network, int node) {
    var grant = Objects.requireNonNull(fabric.view().grant(SmallFabric.subject(node))).payload();
    return new MemoryIpsec(network.daemon(grant.name()), List.of(grant.ikeKey()));
  }

  private static void load(
      MemoryIpsec ipsec, SortedMap<String, PlannedHostResource<IpsecResource>> desired)
      throws IOException {
    ipsec.apply(HostResourceDiff.between(ipsec.observe(), desired));
  }

  /** A prober that sends nothing. The test delivers probe results directly to the listener. */
  private final class FakeProber implements Prober {
    @Override
    public void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> asked) {}

    @Override
    public void probeFast(SortedSet<IpAddress> addresses) {
      recheckedAddresses.addAll(addresses);
    }

    @Override
    public void close() {}
  }

  /** An IKE prober that never gets a response. */
  private static final class FakeIkeProber implements IkeProber {
    @Override
    public void probe(IkeEndpoint target) {}

    @Override
    public void close() {}
  }
}
