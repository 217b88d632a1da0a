// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.Problem;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the explanation of why node 1 can or cannot reach another node. */
class ConnectivityExplainerTest {
  private static final long NOW = 1_000_000;

  private final TrustedFabricView view =
      Fabrics.view(
          Fabrics.of(
              List.of(
                  new NodeShape(1, "a", Attachment.NATED),
                  new NodeShape(2, "b", Attachment.PUBLIC),
                  new NodeShape(3, "c", Attachment.PUBLIC)),
              Map.of("line", List.of(1, 2), "office", List.of(3))));
  private final TreeMap<String, PeerPath> paths = new TreeMap<>();
  private final TreeMap<String, PeerHealth> health = new TreeMap<>();
  private final TreeMap<String, String> faults = new TreeMap<>();

  ConnectivityExplainerTest() {
    path("node0", PeerPath.State.UP, PathType.DIRECT);
    path("node2", PeerPath.State.UP, PathType.DIRECT);
    health("node0", PathHealth.HEALTHY, null);
    health("node2", PathHealth.HEALTHY, null);
  }

  @Test
  void passesAllChecksAndCitesRecordsForHealthyTunnel() {
    var explanation = explain("node2");
    assertThat(explanation.links())
        .extracting(CheckResult::link)
        .containsExactly(
            Requirement.GRANT,
            Requirement.COMMUNITY,
            Requirement.PATH,
            Requirement.IKE,
            Requirement.FILTER,
            Requirement.ROUTE,
            Requirement.PROBES);
    assertThat(explanation.links()).extracting(CheckResult::state).containsOnly(CheckOutcome.OK);
    assertThat(rootCause(explanation)).isEmpty();
    assertThat(check(explanation, Requirement.COMMUNITY).message()).isEqualTo("community line");
    assertThat(check(explanation, Requirement.COMMUNITY).records())
        .singleElement()
        .asString()
        .startsWith("Community beijing/community:line@");
    assertThat(check(explanation, Requirement.ROUTE).message())
        .contains("10.244.2.0/24 dev ipsec1");
    assertThat(explanation.links())
        .filteredOn(link -> link.records().isEmpty())
        .extracting(CheckResult::link)
        .containsExactly(Requirement.PROBES);
    assertThat(check(explanation, Requirement.PATH).message())
        .as("the text is the same on both nodes, so it includes both names")
        .contains("node2 is reachable at ", "; node1 is behind NAT");
    assertThat(check(explanation, Requirement.PROBES).message()).isEqualTo("answered 3 s ago");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node2", "beijing/uid-002", "100.71.0.12", "10.244.2.77"})
  void resolvesTargetByNameSubjectOrAddress(String target) {
    assertThat(explain(target).to()).isEqualTo("node2");
  }

  @Test
  void listsMembershipsWhenNoCommunityIsShared() {
    var broken = rootCause(explain("node3")).orElseThrow();
    assertThat(broken.link()).isEqualTo(Requirement.COMMUNITY);
    assertThat(broken.message()).contains("node1 is in line and node3 is in office");
    assertThat(broken.fix()).contains("both nodes in the same Community");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node0", "node2", "node3"})
  void recordChecksMatchFirstChecksOfFullExplanation(String other) {
    var from = Objects.requireNonNull(ConnectivityExplainer.find(view, "node1"));
    var to = Objects.requireNonNull(ConnectivityExplainer.find(view, other));

    assertThat(ConnectivityExplainer.checkRecords(view, from, to))
        .usingRecursiveFieldByFieldElementComparatorOnFields("link", "state", "fix")
        .isEqualTo(explain(other).links().subList(0, 2));
  }

  @Test
  void reportsMissingGrantForUnknownNode() {
    var broken = rootCause(explain("edge9")).orElseThrow();
    assertThat(broken.link()).isEqualTo(Requirement.GRANT);
    assertThat(broken.message()).contains("has no grant for edge9");
  }

  @Test
  void reachesCloudNodeWithoutCommunity() {
    assertThat(rootCause(explain("node0"))).isEmpty();
    assertThat(check(explain("node0"), Requirement.COMMUNITY).message())
        .isEqualTo("cloud access is allowed by default");
  }

  @Test
  void checksConnectorTunnelForRelayedPeer() {
    path("node2", PeerPath.State.UP, PathType.RELAY);
    var explanation = explain("node2");
    assertThat(check(explanation, Requirement.PATH).message()).contains("relayed through node0");
    assertThat(check(explanation, Requirement.IKE).message()).endsWith("with node0");
    assertThat(check(explanation, Requirement.ROUTE).message())
        .contains("10.244.2.0/24 dev ipsec2");
  }

  @Test
  void relayFallbackDegradesOnlyPathCheck() {
    path("node2", PeerPath.State.UP, PathType.RELAY);
    health(
        "node2",
        PathHealth.HEALTHY,
        new Fault(FailureStage.RELAYED, Problem.error("chain X drops IKE")));
    assertThat(explain("node2").links())
        .filteredOn(each -> each.state() != CheckOutcome.OK)
        .singleElement()
        .satisfies(each -> {
          assertThat(each.link()).isEqualTo(Requirement.PATH);
          assertThat(each.message())
              .contains("relayed through node0 for 60 s", "chain X drops IKE");
        });
  }

  @Test
  void failsPathCheckWithoutTunnel() {
    path("node2", PeerPath.State.DOWN, PathType.NONE);
    health(
        "node2",
        PathHealth.DOWN,
        new Fault(FailureStage.TUNNEL, Problem.error("no reply from 10.99.2.2")));
    var broken = rootCause(explain("node2")).orElseThrow();
    assertThat(broken.link()).isEqualTo(Requirement.PATH);
    assertThat(broken.fix()).isEqualTo("no reply from 10.99.2.2");
  }

  /**
   * The peer may be running normally, and the health status is updated slightly later than the path
   * status.
   */
  @Test
  void reportsNoCauseWhileDiagnosisIsPending() {
    path("node2", PeerPath.State.DOWN, PathType.NONE);
    assertThat(rootCause(explain("node2")).orElseThrow().fix())
        .isEqualTo(ConnectivityExplanation.DIAGNOSIS_PENDING);
    health("node2", PathHealth.DOWN, Fault.DIAGNOSING);
    assertThat(rootCause(explain("node2")).orElseThrow().fix())
        .isEqualTo(ConnectivityExplanation.DIAGNOSIS_PENDING);
    health.clear();
    assertThat(rootCause(explain("node2")).orElseThrow().fix())
        .isEqualTo(ConnectivityExplanation.DIAGNOSIS_PENDING);
  }

  /** Advice to check whether the peer is running would send the operator to the wrong host. */
  @ParameterizedTest
  @CsvSource({"FIREWALL, FILTER", "ROUTE, ROUTE", "NODE, PATH"})
  void prefersRootCauseOverMissingTunnel(FailureStage step, Requirement link) {
    path("node2", PeerPath.State.DOWN, PathType.NONE);
    health("node2", PathHealth.DOWN, new Fault(step, Problem.error("dropped by chain X")));
    var broken = rootCause(explain("node2")).orElseThrow();
    assertThat(broken.link()).isEqualTo(link);
    assertThat(broken.message()).contains("dropped by chain X");
    assertThat(broken.fix()).isEmpty();
  }

  @Test
  void reportsTimeSinceLastReplyWhenPeerIsDown() {
    health("node2", PathHealth.DOWN, null);
    assertThat(check(explain("node2"), Requirement.PROBES).message())
        .isEqualTo("no probe answered for 3 s");
  }

  @ParameterizedTest
  @CsvSource({"FIREWALL, FILTER", "ROUTE, ROUTE", "REMOTE, PROBES"})
  void attributesPacketDropToMatchingCheck(FailureStage step, Requirement link) {
    health("node2", PathHealth.DOWN, new Fault(step, Problem.error("dropped by chain X")));
    var broken = rootCause(explain("node2")).orElseThrow();
    assertThat(broken.link()).isEqualTo(link);
    assertThat(broken.message() + broken.fix()).contains("dropped by chain X");
  }

  @ParameterizedTest
  @CsvSource({"filter, FILTER", "routes, ROUTE", "ipsec-direct, IKE"})
  void nodeFaultDegradesCheckOfHealthyTunnel(String component, Requirement link) {
    faults.put(component, "nft: no space");
    var explanation = explain("node2");
    assertThat(rootCause(explanation)).isEmpty();
    assertThat(check(explanation, link).state()).isEqualTo(CheckOutcome.DEGRADED);
    assertThat(check(explanation, link).message()).contains("no space");
  }

  @Test
  void reportsUnknownBeforeFirstObservation() {
    paths.clear();
    health.clear();
    assertThat(explain("node2").links())
        .filteredOn(each -> each.state() == CheckOutcome.UNKNOWN)
        .extracting(CheckResult::link)
        .containsExactly(Requirement.PATH, Requirement.IKE, Requirement.PROBES);
  }

  @Test
  void rejectsLocalNodeAsTarget() {
    assertThatThrownBy(() -> explain("node1"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("refers to the local node node1");
  }

  private ConnectivityExplanation explain(String target) {
    var plan = Fabrics.plan(1, view);
    return ConnectivityExplainer.explain(
        new ConnectivityExplainerInputs(view, plan, paths, health, faults, NOW), target);
  }

  private static CheckResult check(ConnectivityExplanation explanation, Requirement link) {
    return explanation.links().stream()
        .filter(each -> each.link() == link)
        .findFirst()
        .orElseThrow();
  }

  private void path(String peer, PeerPath.State state, PathType type) {
    paths.put(
        peer,
        new PeerPath(
            peer, state, type, List.of(7L), List.of(8L), NOW - 60_000, PeerPath.Details.NONE));
  }

  private void health(String peer, PathHealth value, @Nullable Fault fault) {
    health.put(peer, new PeerHealth(peer, value, NOW - 3_000, fault, PathQuality.UNKNOWN));
  }

  /** Returns the broken link that explains all other broken links. */
  private static Optional<ConnectivityExplanation.CheckResult> rootCause(
      ConnectivityExplanation explanation) {
    return explanation.links().stream()
        .filter(each -> each.state() == ConnectivityExplanation.CheckOutcome.FAILED)
        .min(ConnectivityExplanation.BY_CAUSE);
  }
}
