// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.RecordCodec;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Simulates gossip on a faulty network, and checks that all nodes converge after the faults stop.
 */
class GossipSimulation {
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(60);

  private static final List<ReplicationScope> SCOPES =
      List.of(
          new ReplicationScope.Fabric(),
          new ReplicationScope.Site("a"),
          new ReplicationScope.Site("b"),
          new ReplicationScope.OfCommunity("c"),
          new ReplicationScope.OfNode(new RecordSubjectId("beijing", "n1")));

  private static final Bytes UNSIGNED = Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]);

  @Property(tries = 100)
  void nodesConvergeAfterFaultsStop(@ForAll long seed) {
    var random = new Random(seed);
    var network = new GossipNetwork(seed, _ -> true);
    var connector = network.add(ReplicationSubscriptions.ALL);
    int size = 3 + random.nextInt(10);
    while (network.nodes.size() < size) {
      network.add(subscriptions(random)).site = "s" + random.nextInt(3);
    }
    network.nodes.stream().skip(1).forEach(node -> network.link(connector, node));
    network.faulty(true);
    for (int second = 0; second < 20; second++) {
      disturb(network, random, second);
      network.run(Duration.ofSeconds(1));
    }

    network.faulty(false);
    network.nodes.stream().skip(1).forEach(node -> network.link(connector, node));

    var waited = Duration.ZERO;
    while (!network.converged() && waited.compareTo(CONVERGENCE_TIMEOUT) < 0) {
      network.run(Duration.ofSeconds(1));
      waited = waited.plusSeconds(1);
    }
    assertThat(network.converged()).as("seed %d, %d nodes", seed, size).isTrue();
    for (var node : network.nodes) {
      assertThat(node.gossip.records().scopes()).allMatch(node::subscribesTo);
      var replayed = new IndexedRecordSet(node.stored);
      assertThat(GossipNetwork.all(node)).allMatch(replayed.records()::contains);
    }
  }

  /**
   * Publishes random records, sometimes with an equivocation, and connects or disconnects a random
   * pair of nodes.
   */
  private static void disturb(GossipNetwork network, Random random, int version) {
    for (int i = 0; i < 3; i++) {
      var node = any(network, random);
      var scopes = node.subscriptions.all() ? SCOPES : node.subscriptions.scopes();
      var scope = List.copyOf(scopes).get(random.nextInt(scopes.size()));
      int size = random.nextInt(10) == 0 ? 3_000 : random.nextInt(200);
      node.publish(record(node, scope, random.nextInt(3), version, size, random));
      if (random.nextInt(8) == 0) {
        node.publish(record(node, scope, random.nextInt(3), version, size, random));
      }
    }
    var a = any(network, random);
    var b = any(network, random);
    if (a != b && random.nextBoolean()) {
      network.link(a, b);
    } else if (a != b) {
      network.unlink(a, b);
    }
  }

  private static SignedRecord record(
      GossipNetwork.Node node,
      ReplicationScope scope,
      int slot,
      int version,
      int size,
      Random random) {
    byte[] payload = new byte[size];
    random.nextBytes(payload);
    var header =
        new RecordHeader(
            new RecordType(1 + random.nextInt(7)),
            new RecordSubjectId("beijing", "s" + slot),
            node.signer.key(),
            scope,
            new RecordVersion(0, version));
    return new SignedRecord(header, RecordCodec.body(header, Bytes.of(payload)), UNSIGNED);
  }

  private static ReplicationSubscriptions subscriptions(Random random) {
    if (random.nextInt(4) == 0) {
      return ReplicationSubscriptions.ALL;
    }
    var scopes = new TreeSet<ReplicationScope>(SCOPES.subList(0, 1));
    SCOPES.stream().filter(_ -> random.nextBoolean()).forEach(scopes::add);
    return ReplicationSubscriptions.of(scopes);
  }

  private static GossipNetwork.Node any(GossipNetwork network, Random random) {
    return network.nodes.get(random.nextInt(network.nodes.size()));
  }
}
