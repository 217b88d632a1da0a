// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.FabricCommand.ApplyIntent;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.PodPool;
import java.time.Duration;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FabricEntityTest {
  private static final int LARGE_NODE_COUNT = 10_000;
  private static final IntentVersion INTENT_VERSION = new IntentVersion(1, 1);

  private final FabricEntity entity =
      new FabricEntity(new CheapSigner(FabricFixture.keys(99, 0).recordKey()));
  private FabricState state = entity.empty();

  @Test
  void allocatesOneUniquePodCidrPerFamilyFromPools() {
    decide(applyIntent(3, "10.244.0.0/23", "fd00:244::/62"));

    assertThat(allocationOf(0).podCidrs())
        .isEqualTo(FabricFixture.cidrs("10.244.0.0/24", "fd00:244::/64"));
    assertThat(allocationOf(1).podCidrs())
        .isEqualTo(FabricFixture.cidrs("10.244.1.0/24", "fd00:244:0:1::/64"));
    assertThat(allocationOf(0).podCidrs())
        .isEqualTo(FabricFixture.cidrs("10.244.0.0/24", "fd00:244::/64"));
    assertThat(rejection(2, claim(2))).contains("all pod pools are exhausted");
  }

  @Test
  void rejectsOverlappingPodCidrUntilOwnerIsRemoved() {
    decide(applyIntent(2));
    var requested = FabricFixture.cidrs("10.244.7.0/24");
    decide(allocate(0, claim(0, requested)));

    assertThat(rejection(1, claim(1, FabricFixture.cidrs("10.244.0.0/16"))))
        .contains("overlaps 10.244.7.0/24 of node n0");

    decide(applyIntent(2, 1));
    assertThat(allocated(1, claim(1, requested)).podCidrs()).isEqualTo(requested);
  }

  @Test
  void rejectsKeyOfAnotherNode() {
    decide(applyIntent(2));
    decide(allocate(0, claim(0)));
    var stolen = new NodeAllocationRequest("n1", 1, true, new TreeSet<>(), keys(0));

    assertThat(rejection(1, stolen)).contains("a key that belongs to a different host");
  }

  @Test
  void rejectsIntentBasedOnStaleRevision() {
    decide(applyIntent(2));
    var stale = applyIntent(1);

    var decision = decide(stale);

    assertThat(decision.events()).isEmpty();
    assertThat(decision.problems()).singleElement().asString().contains("read the intent again");
  }

  /** Measures allocation for 10,000 nodes. The time limit is far above the measured time. */
  @Test
  void allocatesTenThousandNodesWithinOneMinute() {
    long start = System.nanoTime();
    decide(applyIntent(LARGE_NODE_COUNT, "10.0.0.0/8", "fd00:244::/48"));
    for (int node = 0; node < LARGE_NODE_COUNT; node++) {
      decide(allocate(node, claim(node)));
    }
    var took = Duration.ofNanos(System.nanoTime() - start);

    System.out.printf("%d nodes admitted and allocated in %s%n", LARGE_NODE_COUNT, took);
    assertThat(took).isLessThan(Duration.ofSeconds(60));
  }

  private NodeAddressAllocation allocationOf(int node) {
    return allocated(node, claim(node));
  }

  private NodeAddressAllocation allocated(int node, NodeAllocationRequest claim) {
    var answer = (NodeCommand.ConfirmAllocation) answer(node, claim);
    assertThat(answer.claim()).isEqualTo(claim);
    return answer.allocation();
  }

  private String rejection(int node, NodeAllocationRequest claim) {
    return ((NodeCommand.RejectAllocation) answer(node, claim)).problem().toString();
  }

  private Object answer(int node, NodeAllocationRequest claim) {
    return decide(allocate(node, claim)).outgoing().getFirst().command();
  }

  private EntityCommandResult<FabricEvent> decide(FabricCommand command) {
    var decision = entity.decide(state, command);
    for (var event : decision.events()) {
      state = entity.evolve(state, event);
    }
    return decision;
  }

  private static Allocate allocate(int node, NodeAllocationRequest claim) {
    return new Allocate("uid-" + node, INTENT_VERSION, claim);
  }

  private static NodeAllocationRequest claim(int node) {
    return claim(node, new TreeSet<>());
  }

  private static NodeAllocationRequest claim(int node, SortedSet<Cidr> pods) {
    return new NodeAllocationRequest("n" + node, 1, true, pods, keys(node));
  }

  private static NodeKeys keys(int node) {
    var pair = FabricFixture.keys(node, node >> 8);
    return new NodeKeys(pair.recordKey(), pair.ikeKey());
  }

  private static ApplyIntent applyIntent(int nodes, String... pools) {
    return applyIntent(0, nodes, 0, pools);
  }

  /** Returns a follow-up intent that removes the nodes numbered below {@code from}. */
  private static ApplyIntent applyIntent(int nodes, int from) {
    return applyIntent(1, nodes, from);
  }

  private static ApplyIntent applyIntent(long baseRevision, int nodes, int from, String... pools) {
    var uids = new TreeMap<String, String>();
    for (int node = from; node < nodes; node++) {
      uids.put("n" + node, "uid-" + node);
    }
    var removed = new TreeSet<String>();
    for (int node = 0; node < from; node++) {
      removed.add("n" + node);
    }
    var podPools = new TreeSet<PodPool>();
    for (var pool : pools) {
      var cidr = Cidr.parse(pool);
      podPools.add(new PodPool(cidr, cidr.isV6() ? 64 : 24));
    }
    return new ApplyIntent(
        "digest " + uids.keySet(),
        baseRevision,
        true,
        new FabricIntent(
            "beijing",
            FabricFixture.cidrs("10.0.0.0/8"),
            FabricFixture.cidrs("192.168.0.0/16"),
            new TreeMap<>(),
            podPools,
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false),
        uids,
        removed,
        new TreeSet<>(),
        new TreeSet<>(),
        Bytes.ofHex("5a".repeat(32)));
  }
}
