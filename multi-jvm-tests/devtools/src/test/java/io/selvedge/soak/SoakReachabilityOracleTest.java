// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.soak.SoakReachabilityOracle.Node;
import io.selvedge.soak.SoakReachabilityOracle.Part;
import io.selvedge.soak.SoakReachabilityOracle.Pod;
import io.selvedge.soak.SoakReachabilityOracle.Policy;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SoakReachabilityOracleTest {
  private static final Node CLOUD1 = new Node("cloud1", "a", true);
  private static final Node CLOUD2 = new Node("cloud2", "b", true);
  private static final Node EDGE1 = new Node("edge1", "plant", false);
  private static final Node EDGE2 = new Node("edge2", "plant", false);
  private static final Node EDGE3 = new Node("edge3", "ship", false);
  private static final Pod WEB = new Pod("edge1-web", EDGE1, "web");
  private static final Pod CACHE = new Pod("edge2-cache", EDGE2, "cache");
  private static final Pod DB = new Pod("edge3-db", EDGE3, "db");

  private long now;
  private final SoakReachabilityOracle model =
      new SoakReachabilityOracle(List.of(CLOUD1, CLOUD2, EDGE1, EDGE2, EDGE3), () -> now);

  @BeforeEach
  void connectAllPods() {
    model.update(state -> {
      state.communities.put(0, Set.of(EDGE1, EDGE2, EDGE3));
      state.pods.addAll(List.of(WEB, CACHE, DB));
      state.backends.add(DB);
    });
    now += SoakReachabilityOracle.SYNC_MILLIS;
  }

  @Test
  void requiresNeitherVerdictWhileAChangeSpreads() {
    assertThat(model.mustConnect(WEB, DB)).isTrue();
    model.update(state -> state.policies.put(0, new Policy("db", false, List.of("cache"))));
    now += SoakReachabilityOracle.SYNC_MILLIS - 1;
    assertThat(model.mustConnect(WEB, DB)).isFalse();
    assertThat(model.mustDrop(WEB, DB)).isFalse();

    now++;
    assertThat(model.mustDrop(WEB, DB)).isTrue();
    assertThat(model.mustConnect(CACHE, DB)).isTrue();
    assertThat(model.mustConnect(DB, WEB)).isTrue();
    assertThat(model.mustReachService(WEB, "db")).isFalse();
    assertThat(model.mustReachService(CACHE, "db")).isTrue();
  }

  @Test
  void requiresAKnownPolicyToHoldThroughFaultsAndForNewPods() {
    model.update(state -> state.policies.put(0, new Policy("web", true, List.of())));
    now += SoakReachabilityOracle.SYNC_MILLIS;
    model.update(state -> state.stopped.addAll(List.of(CLOUD1, EDGE1)));
    now += 1_000_000;

    assertThat(model.mustDrop(WEB, DB)).isTrue();
    assertThat(model.mustDrop(new Pod("edge2-web", EDGE2, "web"), DB)).isTrue();
  }

  @Test
  void excusesASiteOnlyIfItsLinkIsBothLossyAndLimitedToTcp() {
    model.update(state -> state.tcpOnlySites.add("plant"));
    model.update(state -> state.lossySites.add("ship"));
    assertThat(model.mustConnect(WEB, DB)).isTrue();

    model.update(state -> state.lossySites.add("plant"));
    assertThat(model.mustConnect(WEB, DB)).isFalse();
    assertThat(model.mustConnect(WEB, CACHE)).isTrue();
  }

  @Test
  void doesNotRequireADisconnectedNodeToKnowAChange() {
    model.update(state -> state.isolatedSites.add("plant"));
    model.update(state -> state.communities.clear());
    now += 1_000_000;
    assertThat(model.mustDrop(WEB, CACHE)).isFalse();

    model.update(state -> state.isolatedSites.clear());
    now += SoakReachabilityOracle.SYNC_MILLIS;
    assertThat(model.mustDrop(WEB, CACHE)).isTrue();
  }

  @Test
  void doesNotRequireAChangeToSpreadWhileTheControlPlaneRecovers() {
    model.update(state -> state.communities.clear());
    now += SoakReachabilityOracle.SYNC_MILLIS - 1;
    model.interrupt(state -> state.disrupted, Part.CONTROL_PLANE);
    now += SoakReachabilityOracle.SYNC_MILLIS - 1;
    assertThat(model.mustDrop(WEB, CACHE)).isFalse();

    now++;
    assertThat(model.mustDrop(WEB, CACHE)).isTrue();
  }

  @Test
  void excusesLossesAtTheConnectorsOnlyForTheirOwnFaults() {
    long start = now++;
    model.update(state -> state.cuts.add(Set.of(EDGE3, CLOUD2)));
    model.interrupt(state -> state.disrupted, Part.CONTROL_PLANE);
    assertThat(model.isUndisrupted(Part.CONNECTORS, start)).isTrue();

    model.interrupt(state -> state.isolatedSites, CLOUD2.site());
    assertThat(model.isUndisrupted(Part.CONNECTORS, start)).isFalse();
    assertThat(model.isUndisrupted(Part.CONNECTORS, now)).isTrue();
  }

  @Test
  void forbidsARemovedBackendOnceTheClientsNodeMustKnowIt() {
    assertThat(model.mustNotSelect(WEB, "db", CACHE)).isTrue();
    model.update(state -> state.backends.clear());
    assertThat(model.mustNotSelect(WEB, "db", DB)).isFalse();

    now += SoakReachabilityOracle.SYNC_MILLIS;
    assertThat(model.mustNotSelect(WEB, "db", DB)).isTrue();
  }

  @Test
  void requiresTheLanAndDnsToWorkWithoutTheCloud() {
    model.update(state -> state.isolatedSites.add("plant"));
    now += 1_000_000;

    assertThat(model.mustConnect(WEB, CACHE)).isTrue();
    assertThat(model.mustResolve(WEB, "db")).isTrue();
    assertThat(model.mustConnect(WEB, DB)).isFalse();
  }

  @Test
  void requiresTheRelayWhileBothEdgesReachOneConnector() {
    model.update(state -> state.stopped.add(CLOUD1));
    assertThat(model.mustConnect(WEB, DB)).isTrue();

    model.update(state -> state.cuts.add(Set.of(EDGE3, CLOUD2)));
    assertThat(model.mustConnect(WEB, DB)).isFalse();

    model.update(state -> state.cuts.clear());
    assertThat(model.mustConnect(WEB, DB)).isFalse();
    now += SoakReachabilityOracle.RECOVERY_MILLIS;
    assertThat(model.mustConnect(WEB, DB)).isTrue();
  }
}
