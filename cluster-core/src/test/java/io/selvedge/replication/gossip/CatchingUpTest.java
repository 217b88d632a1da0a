// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage.ScopeDigests;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that two nodes converge within their rate limits, however much their records differ,
 * instead of restarting the comparison endlessly.
 */
class CatchingUpTest {
  private static final NeighbourInfo AUTHORITY_INFO =
      new NeighbourInfo("s0", GossipRateLimitTier.AUTHORITY);
  private final TestGossip authority =
      new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);
  private int latest = 2;

  /**
   * An edge compares services in a few shards. The other rate classes compare one scope per node.
   */
  @ParameterizedTest
  @CsvSource({
    "EDGE, 10000, 100, false, 10",
    "EDGE, 10000, 10000, false, 60",
    "AGENT, 1000, 1000, false, 90",
    "AGENT, 11000, 100, false, 20",
    "CONNECTOR, 1000, 1000, false, 60",
    "CONNECTOR, 11000, 100, false, 20",
    "CONNECTOR, 13000, 100, true, 60",
    "AUTHORITY, 11000, 100, false, 10",
    "AUTHORITY, 13000, 100, true, 60"
  })
  void convergesAfterPartition(
      GossipRateLimitTier rateClass,
      int stored,
      int changed,
      boolean keepsChanging,
      int maxSeconds) {
    var other =
        new TestGossip(
            rateClass == GossipRateLimitTier.EDGE
                ? ReplicationSubscriptions.of(ReplicationScope.OfService.SHARDS)
                : ReplicationSubscriptions.ALL,
            GossipSettings.DEFAULT,
            2);
    other.on(records(rateClass, stored, 1));
    authority.on(records(rateClass, stored, 1));
    authority.on(records(rateClass, changed, 2));
    authority.addNeighbour(1, new NeighbourInfo("s1", rateClass));
    other.on(
        new GossipStateMachine.NeighboursChanged(
            "s1", rateClass, new TreeMap<>(Map.of(TestGossip.peer(1), AUTHORITY_INFO))));

    assertConverges(rateClass, other, keepsChanging, maxSeconds);
  }

  @Test
  void convergesAfterEdgeExhaustsResponseBudget() {
    var edge =
        new TestGossip(
            ReplicationSubscriptions.of(ReplicationScope.OfService.SHARDS),
            GossipSettings.DEFAULT,
            2);
    authority.on(records(GossipRateLimitTier.EDGE, 3_000, 1));
    authority.on(records(GossipRateLimitTier.EDGE, 100, 2));
    edge.on(records(GossipRateLimitTier.EDGE, 3_000, 1));
    edge.on(records(GossipRateLimitTier.EDGE, 20, 3));
    authority.addNeighbour(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
    authority.receive(
        TestGossip.peer(1),
        TestGossip.interests(ReplicationScope.OfService.SHARDS.toArray(ReplicationScope[]::new)));
    int answered = 0;
    for (int tick = 0; tick < 400; tick++) {
      answered =
          authority.tick().size()
              + authority
                  .receive(TestGossip.peer(1), new ScopeDigests(null, null, List.of()))
                  .size();
    }
    assertThat(answered).as("datagrams in the last tick").isLessThan(10);
    edge.addNeighbour(1, AUTHORITY_INFO);

    assertConverges(GossipRateLimitTier.EDGE, edge, false, 60);
  }

  private void assertConverges(
      GossipRateLimitTier rateClass, TestGossip other, boolean keepsChanging, int maxSeconds) {
    for (int tick = 0; tick < 2 * maxSeconds && differing(other) > 0; tick++) {
      if (keepsChanging) {
        publishOnBoth(rateClass, other);
      }
      var fromAuthority = authority.tick();
      var toAuthority = other.tick();
      if (keepsChanging) {
        publishOnBoth(rateClass, other);
      }
      while (!fromAuthority.isEmpty() || !toAuthority.isEmpty()) {
        var answers = deliver(toAuthority, authority);
        toAuthority = deliver(fromAuthority, other);
        fromAuthority = answers;
      }
    }

    assertThat(differing(other)).isZero();
  }

  /**
   * Publishes a new record on both nodes, which invalidates the digests that they have computed.
   */
  private void publishOnBoth(GossipRateLimitTier rateClass, TestGossip other) {
    var update = records(rateClass, 1, ++latest);
    authority.on(update);
    other.on(update);
  }

  private long differing(TestGossip other) {
    var all = authority.gossip.records();
    return all.scopes().stream()
        .filter(scope -> !all.digest(scope).equals(other.gossip.records().digest(scope)))
        .count();
  }

  private static List<GossipStateMachine.Effect> deliver(
      List<GossipStateMachine.Effect> effects, TestGossip to) {
    return effects.stream()
        .flatMap(effect ->
            effect instanceof GossipStateMachine.Send(_, var message)
                ? to.receive(TestGossip.peer(1), message).stream()
                : Stream.empty())
        .toList();
  }

  private static GossipStateMachine.RecordsPublished records(
      GossipRateLimitTier rateClass, int count, int version) {
    return new GossipStateMachine.RecordsPublished(
        IntStream.range(0, count)
            .mapToObj(number ->
                TestGossip.record(
                    rateClass == GossipRateLimitTier.EDGE
                        ? ReplicationScope.OfService.of("shop/s" + number)
                        : new ReplicationScope.OfNode(TestGossip.peer(number)),
                    1,
                    TestGossip.peer(number),
                    version,
                    RecordType.SERVICE_SPEC,
                    200))
            .toList());
  }
}
