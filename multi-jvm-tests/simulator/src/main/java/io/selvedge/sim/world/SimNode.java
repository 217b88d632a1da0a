// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.paths.UsedPeerStore;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.sim.host.CrashInjector;
import io.selvedge.sim.host.SimulatedCrash;
import io.selvedge.sim.ike.SimIkeDaemon;
import io.selvedge.sim.net.UdpEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node: a host, a disk, clocks and, while it is running, a node agent that executes the
 * production code. The agent can crash before any step. The next agent then finds the state that
 * was left on the host and on the disk.
 */
public final class SimNode {
  private final SimulatedFabric world;
  private final int number;
  private final RecordSubjectId subject;
  private final Signer signer;
  private final CrashInjector crashPoint = new CrashInjector();
  private final SimNodeStorage store;
  private final SimHostPolicyTable policyHost = new SimHostPolicyTable(this);
  private final SimConnectorDiscovery discovery = new SimConnectorDiscovery(this);
  private final Map<IpAddress, Long> loggedUntil = new HashMap<>();
  private final UsedPeerStore usedPeers =
      new UsedPeerStore() {
        private Map<RecordSubjectId, Long> saved = Map.of();

        @Override
        public Map<RecordSubjectId, Long> load() {
          return saved;
        }

        @Override
        public void save(Map<RecordSubjectId, Long> lastUses) {
          saved = lastUses;
        }
      };
  private final SimNodeClock clock;
  private final SplittableRandom random;
  private final SimHost host;
  private @Nullable List<SignedRecord> enrollment;
  private @Nullable SimNodeAgentProcess process;
  private boolean rebootsWhenCrashed;

  SimNode(SimulatedFabric world, int number, Signer signer) {
    this.world = world;
    this.number = number;
    this.subject =
        new RecordSubjectId(SimCluster.name(world.scenario().clusterOf(number)), "u" + number);
    this.signer = signer;
    this.clock = new SimNodeClock(world.timeline());
    this.random = new SplittableRandom(world.scenario().seed() * 7_919 + number);
    this.store = new SimNodeStorage(new SplittableRandom(world.scenario().seed() * 7_907 + number));
    boolean connector = world.scenario().isConnector(number);
    var timeline = world.timeline();
    this.host =
        new SimHost(
            crashPoint,
            new SimIkeDaemon(timeline, world.underlay(), number, connector ? 4500 : 4600),
            connector ? null : new SimIkeDaemon(timeline, world.underlay(), number, 4500),
            connector
                ? null
                : new SimIkeDaemon(
                        timeline, world.underlay(), number, HostNetworkSettings.END_TO_END_PORT)
                    .through(packet -> world.forward(number, packet)));
  }

  static IkeKey ikeKey(int node) {
    var bytes = new byte[40];
    bytes[0] = (byte) node;
    bytes[39] = 1;
    return new IkeKey(Bytes.of(bytes));
  }

  public int number() {
    return number;
  }

  public RecordSubjectId subject() {
    return subject;
  }

  public SimCluster cluster() {
    return world.clusterOf(number);
  }

  /** Returns the name under which a shared Community lists this node's pods. */
  public String memberName() {
    return world.scenario().isConnector(number)
        ? ClusterSetAdmission.CLOUD_MEMBER
        : SimAuthority.name(number);
  }

  /** Returns the node's first pod CIDR. */
  public Cidr podCidr() {
    return world.scenario().podCidr(world.scenario().clusterOf(number)).block(24, number);
  }

  public Signer signer() {
    return signer;
  }

  public SimHost host() {
    return host;
  }

  public SimHostPolicyTable policyHost() {
    return policyHost;
  }

  public SimNodeClock clock() {
    return clock;
  }

  SimConnectorDiscovery discovery() {
    return discovery;
  }

  UsedPeerStore usedPeers() {
    return usedPeers;
  }

  /** Reports an address to the node agent, at most once in ten seconds like the kernel. */
  void onPeerPacket(IpAddress address) {
    var plan = process == null ? null : process.appliedPlan();
    long now = world.timeline().now();
    if (plan != null
        && !plan.onDemand().routes().isEmpty()
        && now >= loggedUntil.getOrDefault(address, 0L)) {
      loggedUntil.put(address, now + 10_000);
      later(1, () -> ifRunning(running -> running.onPeerPacket(address)));
    }
  }

  SimNodeStorage store() {
    return store;
  }

  CrashInjector crashPoint() {
    return crashPoint;
  }

  public SimulatedFabric world() {
    return world;
  }

  SplittableRandom random() {
    return random;
  }

  /** Returns whether the node agent is running. */
  public boolean isRunning() {
    return process != null;
  }

  /** Returns the running node agent, or null if it is not running. */
  public @Nullable SimNodeAgentProcess process() {
    return process;
  }

  /**
   * Returns the node's record replica, or null if the agent is not running or the replica is
   * restarting after a disk failure.
   */
  public @Nullable RecordReplicationStateMachine replica() {
    return process == null ? null : process.replica();
  }

  /** Starts the node agent unless it is already running, and powers on the host if necessary. */
  void start() {
    if (isRunning()) {
      return;
    }
    if (!host.isOn()) {
      host.powerOn();
    }
    var known = enrollment;
    if (known == null) {
      known = cluster().authority().enrollment(number);
      enrollment = known;
    }
    world.trace(number, () -> "node agent started");
    var started = new SimNodeAgentProcess(this, known);
    process = started;
    runCatchingCrash(started::start);
  }

  /**
   * Schedules a crash of the node agent after it has performed a number of further steps, such as
   * disk writes or driver operations. One extra step is counted after 900 ms, so that the count
   * also advances on an idle agent.
   */
  void crashAfter(int steps, boolean reboot) {
    if (isRunning()) {
      rebootsWhenCrashed = reboot;
      crashPoint.arm(steps);
      store.crashAfter(steps);
      later(900, crashPoint::step);
    }
  }

  /** Cancels a crash scheduled by {@link #crashAfter}, if it has not happened yet. */
  void cancelCrash() {
    crashPoint.disarm();
    store.cancelCrash();
  }

  private void crash() {
    boolean reboot = rebootsWhenCrashed;
    world.trace(number, () -> reboot ? "host lost power" : "node agent crashed");
    process = null;
    world.underlay().access().forward(number, Map.of());
    crashPoint.disarm();
    host.daemons().forEach(SimIkeDaemon::clearListeners);
    store.close(reboot, random);
    dropUnpersistedState();
    if (reboot) {
      host.powerOff();
      policyHost.powerOff();
      world.workloads().reboot(number);
      cluster().services().reboot(number);
    }
  }

  /** Erases the node's disk, and powers off the host if the node agent is running. */
  void loseDisk() {
    if (isRunning()) {
      rebootsWhenCrashed = true;
      crash();
    }
    store.loseRecords();
    store.loseReservations();
    world.signatures().clearHistory(signer.key());
    world.observer().onDiskLost(this);
  }

  /** Flips random bits on the node's disk. Does nothing while the node agent is running. */
  void corruptDisk(int bits) {
    if (!isRunning()) {
      try {
        store.corrupt(bits, random);
      } catch (IOException unreadable) {
        throw new UncheckedIOException(unreadable);
      }
      world.observer().onDiskLost(this);
    }
  }

  private void dropUnpersistedState() {
    if (!world.code().persistsRecords()) {
      store.loseRecords();
    }
    if (!world.code().persistsReservations()) {
      store.loseReservations();
    }
  }

  /** Runs an action as part of the node agent, and handles a simulated crash during the action. */
  private void runCatchingCrash(Runnable action) {
    try {
      action.run();
    } catch (SimulatedCrash | InMemoryFileStorage.PowerCut crash) {
      crash();
    }
  }

  /**
   * Schedules an action for the current node agent process. The action is skipped if that process
   * has crashed by then.
   */
  void later(long millis, Runnable action) {
    var owner = process;
    if (owner != null) {
      world
          .timeline()
          .after(
              millis,
              () -> {
                if (owner.equals(process)) {
                  runCatchingCrash(action);
                }
              });
    }
  }

  /**
   * Delivers newly signed records from the authority to the node agent. The authority must run on
   * this node.
   */
  void publish(List<SignedRecord> records) {
    later(1, () -> ifRunning(running -> running.publish(records)));
  }

  /** Delivers a gossip datagram that has arrived for one of the node's addresses. */
  void receive(int from, IpAddress source, Bytes datagram) {
    ifRunning(running -> running.receive(from, source, datagram));
  }

  void podsChanged() {
    later(100, () -> ifRunning(SimNodeAgentProcess::podsChanged));
  }

  void sandboxesChanged() {
    later(1, () -> ifRunning(SimNodeAgentProcess::sandboxesChanged));
  }

  void onIkeProbeReply(IkeEndpoint probe) {
    ifRunning(running -> running.onIkeProbeReply(probe));
  }

  void receive(UdpEndpoint from, SimNatTraversal.Binding binding) {
    ifRunning(running -> running.receive(from, binding));
  }

  void onLanAnnouncement(Bytes announcement) {
    ifRunning(running -> running.onLanAnnouncement(announcement));
  }

  private void ifRunning(Consumer<SimNodeAgentProcess> action) {
    var running = process;
    if (running != null) {
      runCatchingCrash(() -> action.accept(running));
    }
  }

  /**
   * Returns the records of the running node agent, or an empty set if its replica is not running.
   */
  public IndexedRecordSet records() {
    var running = replica();
    return running == null ? new IndexedRecordSet() : running.records();
  }
}
