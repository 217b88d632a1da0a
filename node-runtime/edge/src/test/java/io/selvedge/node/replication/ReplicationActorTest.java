// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.net.DatagramSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests replication between two actors, using real UDP sockets and real files. */
class ReplicationActorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir private Path directory = Path.of("");

  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("fabric").withFallback(ConfigFactory.load()));
  private final SmallFabric fabric = new SmallFabric("127.0.84.0/24", 1);
  private final int port = freePort();

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  /** A running actor with its latest view and its status registry. */
  private record RunningNode(
      ActorRef<ReplicationActor.Command> actor,
      AtomicReference<@Nullable TrustedFabricView> view,
      AtomicReference<TrustedPolicies> policies,
      NodeStatusRegistry statusRegistry) {
    boolean hasCommunity(String community) {
      var current = view.get();
      return current != null && current.communities().containsKey(community);
    }
  }

  @Test
  void replicatesPublishedRecordsToPeer() {
    var connector = startNode(0);
    var edge = startNode(1);
    connect(connector, edge);
    connector.actor().tell(new ReplicationActor.PublishAuthorityRecords(fabric.records()));
    await().atMost(TIMEOUT).until(() -> edge.hasCommunity("line"));
    await().atMost(TIMEOUT).until(() -> edge.statusRegistry().replication().cloudReachable());
    var gossiped = edge.statusRegistry().replication().gossipStats();
    assertThat(gossiped.records()).isGreaterThanOrEqualTo(fabric.enrollmentRecords().size());
    assertThat(gossiped.receivedBytes()).isGreaterThan(gossiped.received()).isPositive();
    assertThat(gossiped.sentBytes()).isGreaterThan(gossiped.sent()).isPositive();
    assertThat(edge.statusRegistry().backlogs()).containsOnlyKeys("gossip", "lan");
  }

  @Test
  void keepsRecordsWhenActorRestarts() {
    var first = startNode(1);
    first.actor().tell(new ReplicationActor.PublishAuthorityRecords(fabric.records()));
    await().atMost(TIMEOUT).until(() -> first.hasCommunity("line"));
    kit.stop(first.actor());
    assertThat(startNode(1))
        .satisfies(
            restarted -> await().atMost(TIMEOUT).until(() -> restarted.hasCommunity("line")));
  }

  @Test
  void replicatesPolicySnapshotAndRestoresItAfterInterruptedUpdate() {
    var connector = startNode(0);
    var edge = startNode(1);
    connect(connector, edge);
    connector.actor().tell(new ReplicationActor.PublishAuthorityRecords(fabric.records()));
    connector.actor().tell(new ReplicationActor.PublishAuthorityRecords(policySnapshot("old")));
    await().atMost(TIMEOUT).until(() -> edge.policies().get().snapshot() != null);
    var complete = edge.policies().get().snapshot();

    var index = policySnapshot("new").getLast();
    connector.actor().tell(new ReplicationActor.PublishAuthorityRecords(List.of(index)));
    await().atMost(TIMEOUT).until(() -> edge.policies().get().updating());
    kit.stop(edge.actor());
    var restarted = startNode(1);
    await().atMost(TIMEOUT).until(() -> restarted.policies().get().updating());

    assertThat(restarted.policies().get().snapshot()).isEqualTo(complete);
  }

  private List<SignedRecord> policySnapshot(String label) {
    var namespaces = new TreeMap<String, SortedMap<String, String>>();
    namespaces.put("shop", new TreeMap<>(Map.of("stage", label)));
    return fabric.policySnapshot(
        new PolicyIntent(true, false, new TreeMap<>(), namespaces, new TreeMap<>(), false));
  }

  @Test
  void ignoresDatagramsFromUnauthorizedNode() {
    var connector = startNode(0);
    var edge = startNode(1);
    var foreignFabric = new SmallFabric("127.0.84.0/24", 1);
    var impostor = spawn(foreignFabric, 0, "impostor");
    edge.actor().tell(new ReplicationActor.AddressAssigned(fabric.address(1)));
    impostor.actor().tell(new ReplicationActor.AddressAssigned(fabric.address(0)));
    edge.actor().tell(new ReplicationActor.UpdateReachablePeers(subjects(0)));
    impostor.actor().tell(new ReplicationActor.UpdateReachablePeers(subjects(1)));
    impostor.actor().tell(new ReplicationActor.PublishAuthorityRecords(foreignFabric.records()));
    connector.actor().tell(new ReplicationActor.PublishAuthorityRecords(fabric.records()));
    await()
        .atMost(TIMEOUT)
        .until(() -> impostor.hasCommunity("line") && connector.hasCommunity("line"));
    assertThat(edge.statusRegistry().replication().cloudReachable()).isFalse();
    assertThat(edge.hasCommunity("line")).isFalse();
  }

  private void connect(RunningNode connector, RunningNode edge) {
    connector.actor().tell(new ReplicationActor.AddressAssigned(fabric.address(0)));
    edge.actor().tell(new ReplicationActor.AddressAssigned(fabric.address(1)));
    connector.actor().tell(new ReplicationActor.UpdateReachablePeers(subjects(1)));
    edge.actor().tell(new ReplicationActor.UpdateReachablePeers(subjects(0)));
  }

  private static SortedSet<RecordSubjectId> subjects(int node) {
    return new TreeSet<>(Set.of(SmallFabric.subject(node)));
  }

  private RunningNode startNode(int node) {
    return spawn(fabric, node, "node" + node);
  }

  private RunningNode spawn(SmallFabric nodeFabric, int node, String name) {
    var view = new AtomicReference<@Nullable TrustedFabricView>();
    var policies = new AtomicReference<>(TrustedPolicies.NONE);
    var statusRegistry = new NodeStatusRegistry();
    var behavior =
        ReplicationActor.create(
            settings(name),
            nodeFabric.identity(node, directory.resolve("ike.key")),
            statusRegistry,
            () -> 0,
            input -> {
              if (input instanceof NodeAgentInputEvent.ViewUpdated update) {
                view.set(update.view());
              } else if (input instanceof NodeAgentInputEvent.PoliciesUpdated update) {
                policies.set(update.policies());
              }
            },
            (_, _) -> {});
    return new RunningNode(kit.spawn(behavior), view, policies, statusRegistry);
  }

  private NodeSettings settings(String name) {
    var file = directory.resolve(name + ".conf");
    try {
      Files.writeString(
          file,
          "selvedge.node { name = %s, data-dir = \"%s\", enrollment = /e, control-port = %d, lan.announce = off }"
              .formatted(name, Files.createDirectories(directory.resolve(name)), port));
    } catch (IOException full) {
      throw new AssertionError(full);
    }
    return NodeSettings.load(file);
  }

  private static int freePort() {
    try (var socket = new DatagramSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException none) {
      throw new AssertionError(none);
    }
  }
}
