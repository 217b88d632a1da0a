// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.authority.RecordedOutagesView;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.NodeGrantWaiter;
import io.selvedge.enrollment.RootKeyDirectory;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.pki.IkeKeys;
import io.selvedge.plan.Fabrics;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the revocation of offline edges, with real registrations and a fake clock. */
class OfflineEdgeRevokerTest {
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: test }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [192.168.77.2] }]
        revokeAfterOffline: LIMIT
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
      spec: { podCIDRs: [10.244.0.0/24] }
      """;

  @TempDir private Path directory;
  private final TrustedFabricView view =
      Fabrics.view(Fabrics.of(List.of(edge(1), edge(2), edge(3)), Map.of()));
  private final ActiveProblems problems = new ActiveProblems();
  private final Map<String, Instant> since = new HashMap<>(Map.of("node1", Instant.EPOCH));
  private final Set<String> expected = new HashSet<>();
  private final Set<String> reached = new HashSet<>(Set.of("node0", "node2", "node3"));
  private NodeEnrollmentAdmin enrollment;
  private NodeKeyRegistrationStore registrations;
  private OfflineEdgeRevoker revoker;
  private Duration limit = Duration.ofHours(2);
  private long nanos;

  @BeforeEach
  void createAuthority() throws IOException {
    var random = new SecureRandom();
    var root = RootKeyDirectory.create(directory.resolve("root"), random);
    var authority =
        AuthorityDirectory.create(directory.resolve("authority"), root.signer(), "test", random);
    enrollment =
        new NodeEnrollmentAdmin(
            authority,
            Files.createDirectory(directory.resolve("intent")),
            (_, _) -> new NodeGrantWaiter.PublishedRecords(List.of(), List.of()));
    registrations = new NodeKeyRegistrationStore(authority.registrations());
    for (int node = 0; node <= 3; node++) {
      register(node, node);
    }
    restart();
  }

  @Test
  void warnsDuringSecondHalfAndThenRevokes() throws IOException {
    run(60);
    assertThat(warning()).isEmpty();
    run(1);
    assertThat(warning()).startsWith("offline edges will be revoked: node1 in 1 h;");
    run(59);
    assertThat(revoked()).isEmpty();
    run(1);
    assertThat(revoked()).containsExactly("node1");
  }

  @Test
  void revokesEdgeThatNeverConnected() throws IOException {
    var nodes =
        Stream.of("node1", "node2")
            .map(name ->
                new FabricStatus.Node(
                    name,
                    name,
                    Instant.EPOCH,
                    List.of("edge"),
                    name,
                    "",
                    "",
                    List.of(),
                    null,
                    List.of(),
                    null,
                    null,
                    null,
                    null))
            .toList();
    since.clear();
    since.putAll(
        RecordedOutagesView.offlineSince(
            new FabricStatus(
                Instant.EPOCH, null, Instant.EPOCH, nodes, List.of(), List.of(), List.of())));

    run(120);
    assertThat(warning()).contains("node1 in 1 h");
    assertThat(revoked()).isEmpty();
    run(1);
    assertThat(revoked())
        .as("node2 is reached, although it has not reported yet")
        .containsExactly("node1");
  }

  @Test
  void countsNoTimeWhileCloudReachesTooFewEdges() throws IOException {
    run(119);
    reached.remove("node2");
    since.put("node2", Instant.EPOCH);
    run(300);
    assertThat(warning()).contains("fewer than half of the edges");
    reached.add("node2");
    run(14);
    assertThat(revoked()).as("edges get time to reconnect").isEmpty();
    run(1);
    assertThat(revoked()).containsExactly("node1");
  }

  @Test
  void neverRevokesWhileNoEdgeIsReached() {
    reached.retainAll(Set.of("node0"));
    run(300);
    assertThat(revoked()).isEmpty();
  }

  @Test
  void continuesCountAfterRestartOrStallWithoutCountingThem() {
    run(41);
    nanos += Duration.ofDays(9).toNanos();
    restart();
    run(40);
    nanos += Duration.ofDays(9).toNanos();
    run(40);
    assertThat(revoked()).isEmpty();
    run(1);
    assertThat(revoked()).containsExactly("node1");
  }

  @Test
  void restartsCountForNewOutage() {
    run(110);
    since.put("node1", Instant.EPOCH.plusSeconds(1));
    run(110);
    assertThat(revoked()).isEmpty();
  }

  @Test
  void exemptsExpectedOutagesCloudNodesAndReachedEdges() {
    expected.add("node1");
    reached.remove("node0");
    since.putAll(Map.of("node0", Instant.EPOCH, "node2", Instant.EPOCH));
    run(300);
    assertThat(warning()).isEmpty();
    expected.clear();
    run(120);
    assertThat(revoked()).isEmpty();
  }

  @Test
  void warnsBeforeRevokingAfterLimitIsSetOrLowered() {
    limit = Duration.ZERO;
    run(200);
    limit = Duration.ofDays(1);
    run(200);
    assertThat(warning()).isEmpty();
    limit = Duration.ofHours(2);
    run(60);
    assertThat(warning()).contains("node1 in 1 h");
    assertThat(revoked()).isEmpty();
    run(1);
    assertThat(revoked()).containsExactly("node1");
  }

  @Test
  void doesNotRevokeKeysOfReplacement() throws IOException {
    register(1, 9);
    run(130);
    assertThat(revoked()).isEmpty();
  }

  @Test
  void reportsCorruptCounts() throws IOException {
    run(119);
    Files.writeString(enrollment.authority().path().resolve("offline-seconds"), "limit x");
    run(10);
    assertThat(problems.all())
        .flatMap(Problem::details)
        .singleElement()
        .asString()
        .contains("offline-seconds is corrupt");
    assertThat(revoked()).isEmpty();
  }

  @Test
  void readsLimitFromFabric() throws IOException {
    assertThat(declare("30d")).isEqualTo(Duration.ofDays(30));
    assertThat(declare("72h")).isEqualTo(Duration.ofDays(3));
    for (var invalid : List.of("6m", "0d", "30", "[1d]")) {
      assertThatThrownBy(() -> declare(invalid))
          .hasMessageContainingAll("revokeAfterOffline", "72h or 30d");
    }
  }

  private Duration declare(String value) throws IOException {
    Files.writeString(
        enrollment.manifests().resolve("fabric.yaml"), FABRIC.replace("LIMIT", value));
    return enrollment.intent().revokeAfterOffline();
  }

  private void register(int node, int key) throws IOException {
    registrations.register(
        "node" + node,
        new NodeKeys(Fabrics.key(key), IkeKeys.generate(new SecureRandom()).ikeKey()));
  }

  private void restart() {
    revoker = new OfflineEdgeRevoker(enrollment, problems, () -> nanos);
  }

  private void run(int minutes) {
    for (int i = 0; i < 2 * minutes; i++) {
      nanos += Duration.ofSeconds(30).toNanos();
      revoker.update(limit, view, since, health());
    }
  }

  private FabricHealth health() {
    var fabric = new ObservedFabric().add("node0", "node0", Trait.CONNECTOR);
    for (var edge : view.nodeGrants().filter(grant -> grant.isEdge()).toList()) {
      fabric.add(edge.name(), edge.name(), Trait.EDGE, "node0");
      if (!reached.contains(edge.name())) {
        fabric.switchOff(edge.name());
      }
    }
    expected.forEach(edge -> fabric.mark(edge, Trait.EXPECTED_OFFLINE));
    return fabric.health();
  }

  private Set<String> revoked() {
    return registrations.read().revoked();
  }

  private String warning() {
    return Objects.toString(problems.get(OfflineEdgeRevoker.CODE), "");
  }

  private static Fabrics.NodeShape edge(int number) {
    return new Fabrics.NodeShape(number, "site", Fabrics.Attachment.ANNOTATED);
  }
}
