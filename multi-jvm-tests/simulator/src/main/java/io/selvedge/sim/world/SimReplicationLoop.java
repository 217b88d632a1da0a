// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.ike.OverlayPacket;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link RecordReplicationStateMachine} with a simulated disk and socket. After
 * a disk failure it restarts from the stored records, as the real actor does. It then has no socket
 * and no neighbors until the node core provides them again.
 */
final class SimReplicationLoop {
  private static final long TICK_MILLIS = GossipSettings.DEFAULT.tick().toMillis();
  private static final long RESTART_MILLIS = 500;

  private final SimNode node;
  private final SimulatedFabric world;
  private final List<SignedRecord> enrollment;
  private final Consumer<NodeAgentInputEvent> core;

  /** The inputs that arrived while the replica was restarting. */
  private final Deque<ReplicationInputEvent> waiting = new ArrayDeque<>();

  private @Nullable RecordReplicationStateMachine replica;
  private @Nullable IpAddress boundAddress;
  private @Nullable IpAddress controlAddress;
  private long incarnation;

  SimReplicationLoop(
      SimNode node, List<SignedRecord> enrollment, Consumer<NodeAgentInputEvent> core) {
    this.node = node;
    this.world = node.world();
    this.enrollment = enrollment;
    this.core = core;
  }

  /** Returns the record replica, or null while it is restarting. */
  @Nullable RecordReplicationStateMachine replica() {
    return replica;
  }

  /**
   * Returns the local address from which gossip datagrams are sent, or null if no socket is bound.
   */
  @Nullable IpAddress boundAddress() {
    return boundAddress;
  }

  void open() {
    long ownIncarnation = ++incarnation;
    core.accept(new NodeAgentInputEvent.ComponentStarted());
    try {
      var stored = node.store().open(node.random(), world.verifier()::verify);
      replica =
          new RecordReplicationStateMachine(
              new RecordReplicationStateMachine.Identity(
                  node.subject(), node.signer(), node.cluster().root()),
              stored,
              node.store().reserved(),
              world.verifier(),
              GossipSettings.DEFAULT);
      replica.restorePolicySnapshot(node.store().openPolicySnapshot(world.verifier()::verify));
    } catch (IOException unreadable) {
      restart();
      return;
    }
    world.observer().onStoreOpened(node);
    perform(replica.start(enrollment, node.clock().monotonic(), node.random()));
    while (incarnation == ownIncarnation && !waiting.isEmpty()) {
      process(waiting.remove());
    }
    tick(ownIncarnation);
  }

  private void restart() {
    replica = null;
    boundAddress = null;
    controlAddress = null;
    incarnation++;
    node.later(RESTART_MILLIS, this::open);
  }

  private void tick(long ownIncarnation) {
    if (incarnation == ownIncarnation) {
      process(
          new ReplicationInputEvent.UnderlayChanged(
              List.of(world.underlay().addressOf(node.number()))));
      process(new ReplicationInputEvent.Tick());
      node.later(TICK_MILLIS, () -> tick(ownIncarnation));
    }
  }

  void bind(IpAddress address) {
    if (replica != null) {
      boundAddress = address;
    }
  }

  /** Processes an input immediately, or queues it if the replica is restarting. */
  void input(ReplicationInputEvent input) {
    if (replica == null) {
      waiting.add(input);
    } else {
      process(input);
    }
  }

  /** Processes a gossip datagram that has arrived for the node's address. */
  void receive(int from, IpAddress source, Bytes datagram) {
    var running = replica;
    if (running != null && boundAddress != null) {
      ReplicationInputEvent input =
          controlAddress != null && ClusterSetAdmission.CONTROL_RANGE.contains(source)
              ? new ReplicationInputEvent.RemoteClusterDatagram(source, datagram)
              : new ReplicationInputEvent.Datagram(source, datagram);
      var effects = running.on(input, node.clock().monotonic(), node.random());
      world.observer().onReceived(node, from, effects);
      perform(effects);
    }
  }

  void onLanAnnouncement(Bytes announcement) {
    process(new ReplicationInputEvent.AnnouncementReceived(announcement));
  }

  private void process(ReplicationInputEvent input) {
    var running = replica;
    if (running != null) {
      perform(running.on(input, node.clock().monotonic(), node.random()));
    }
  }

  private void perform(List<ReplicationEffect> effects) {
    try {
      for (var effect : world.code().order(effects)) {
        node.crashPoint().step();
        if (world.code().executes(effect)) {
          perform(effect);
        }
      }
      if (replica != null) {
        replica.evictBodies();
      }
    } catch (IOException failed) {
      world.trace(node.number(), () -> "disk operation failed: " + failed.getMessage());
      restart();
    }
  }

  private void perform(ReplicationEffect effect) throws IOException {
    var store = node.store();
    switch (effect) {
      case ReplicationEffect.ReserveVersions(var upTo) -> store.reserve(upTo);
      case ReplicationEffect.Store(var records) -> {
        records.forEach(this::registerIfOwn);
        store.append(records);
        world.trace(node.number(), () -> "stored " + records);
        world.observer().onStored(node, records);
      }
      case ReplicationEffect.Delete(var records) -> {
        world.observer().beforeDelete(node, records);
        store.drop(records);
      }
      case ReplicationEffect.Send(var to, var datagram) -> send(boundAddress, to, datagram);
      case ReplicationEffect.SendToRemoteCluster(var to, var datagram) ->
          send(controlAddress, to, datagram);
      case ReplicationEffect.BindControlAddress(var address) -> controlAddress = address;
      case ReplicationEffect.AnnounceOnLan(var bytes) -> world.announce(node.number(), bytes);
      case ReplicationEffect.ViewUpdated(var view) -> {
        world.observer().onViewUpdated(node, view);
        core.accept(new NodeAgentInputEvent.ViewUpdated(view));
      }
      case ReplicationEffect.SavePolicySnapshot(var added, var removed) ->
          store.savePolicySnapshot(added, removed);
      case ReplicationEffect.PoliciesUpdated(var policies) ->
          core.accept(new NodeAgentInputEvent.PoliciesUpdated(policies));
      case ReplicationEffect.ServicesUpdated(var services) ->
          core.accept(new NodeAgentInputEvent.ServicesUpdated(services));
      case ReplicationEffect.ExportsUpdated(var exports) -> {
        world.observer().onExportsUpdated(node, exports);
        core.accept(new NodeAgentInputEvent.ExportsUpdated(exports));
      }
      case ReplicationEffect.PeerFellBackToRelay(var peer) ->
          core.accept(new NodeAgentInputEvent.PeerFellBackToRelay(peer));
      case ReplicationEffect.Rejected(var from, var cause, var detail) ->
          world.trace(
              node.number(), () -> "rejected input from " + from + ", " + cause + ": " + detail);
      case ReplicationEffect.DuplicateIdentity _ ->
          failIfHonest("wrongly reported a duplicate of its identity");
    }
  }

  /**
   * Registers a record with the simulator's signature checks if this node signed it. Registration
   * happens when the record is written to disk, because a record that a crash discards earlier was
   * never sent and cannot cause a conflict.
   */
  private void registerIfOwn(SignedRecord record) {
    if (record.header().writer().equals(node.signer().key())) {
      world.signatures().register(record);
    }
  }

  private void failIfHonest(String message) {
    if (world.signatures().isHonest(node.signer().key())) {
      throw new InvariantViolation("no false alarm", "node " + node.number() + " " + message);
    }
  }

  private void send(@Nullable IpAddress own, IpAddress to, Bytes datagram) {
    if (own != null) {
      if (!ClusterSetAdmission.CONTROL_RANGE.contains(to)) {
        world.observer().beforeSend(node, datagram);
      }
      var packet =
          new OverlayPacket(own, to, OverlayPacket.Kind.CONTROL, datagram.size() + 28, datagram);
      world.forward(node.number(), packet);
    }
  }
}
