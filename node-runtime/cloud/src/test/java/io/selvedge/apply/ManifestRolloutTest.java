// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.manifest.IntentHash;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.testing.ObservedFabric;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests rolling out changes to the demo's manifests, with scripted replies from the authority and
 * the nodes.
 */
class ManifestRolloutTest {
  @TempDir private static Path home;
  private static DemoCloudNode demo;

  @TempDir private Path directory;
  private final StringWriter progress = new StringWriter();
  private final Deque<Map<String, Object>> statuses = new ArrayDeque<>();
  private final Deque<List<Map<String, Object>>> checks = new ArrayDeque<>();
  private LocalAuthorityPaths location;

  @BeforeAll
  static void enroll() throws IOException {
    demo = DemoCloudNode.create(home);
  }

  @BeforeEach
  void open() throws IOException {
    demo.reset();
    location = LocalAuthorityPaths.of(demo.config());
    Files.deleteIfExists(location.directories().pendingNodes());
    statuses.add(status("", "nodes.yaml:1:1: was wrong before; fix it"));
  }

  @Test
  void rejectsFileChangesWhenManifestsAreInKubernetes() throws IOException {
    var text = Files.readString(demo.config());
    var ofCluster = text.replaceAll("folder = .*", "kubernetes = /etc/selvedge/kubeconfig");
    var config = Files.writeString(demo.config().resolveSibling("cluster.conf"), ofCluster);

    assertThatThrownBy(() ->
            ProposedManifestChange.of(LocalAuthorityPaths.of(config), null, "communities.yaml"))
        .hasMessageContaining("kubectl apply");
  }

  @Test
  void waitsForAuthorityAndTwoConsecutiveHealthyChecks() throws Exception {
    var change =
        apply(DemoCloudNode.text("communities.yaml").replace(", beijing.edge4]\n---", "]\n---"));
    statuses.add(status("another"));
    statuses.add(status(desiredHash(change), "the node edge9 has no keys"));
    checks.add(List.of(check("edge1", false, "healthy"), check("edge2", true, "down")));
    checks.add(all("healthy"));
    checks.add(List.of(check("edge1", true, "degraded")));
    checks.add(all("healthy"));
    checks.add(all("healthy"));

    var outcome = rollout(10).apply(change);

    assertThat(checks).hasSize(1);
    assertThat(outcome.message())
        .contains("tunnel", "2 firewall rules removed", "applied on all", "affected nodes");
    assertThat(outcome.problems()).containsExactly("the node edge9 has no keys");
    assertThat(Files.readString(demo.manifests().resolve("communities.yaml")))
        .contains("[beijing.edge1, beijing.edge2]");
    assertThat(progress.toString().lines())
        .first()
        .isEqualTo("waiting for the authority to accept the change");
    assertThat(progress.toString())
        .contains("0 of 4 nodes have applied the change; waiting for cloud1, edge1, edge2, edge4");
  }

  @Test
  void rejectsInvalidChangeBeforeWritingFiles() throws Exception {
    var text = DemoCloudNode.text("communities.yaml");
    var change = apply(text.replace("[beijing.edge3", "[beijing.edge7, edge3"));

    assertRejected(
        change,
        ExitCode.REFUSED,
        "communities.yaml:14:28: spec.members[1]: 'edge3' is not in the form cluster.node; write it"
            + " as beijing.edge3");
    assertThat(demo.manifests().resolve("communities.yaml")).hasContent(text);

    assertRejected(
        ProposedManifestChange.preview(location, null, "node/edge1"),
        ExitCode.REFUSED,
        "because it would make other files invalid:\n"
            + "  communities.yaml:7:13: spec.members[0]: Node edge1 does not exist");
    assertThat(demo.manifests().resolve("nodes.yaml")).hasContent(DemoCloudNode.text("nodes.yaml"));
  }

  @Test
  void warnsWhenNodeWithoutEdgeLabelBecomesCloudNode() throws Exception {
    var nodes = directory.resolve("more.yaml");
    Files.writeString(
        nodes,
        """
        apiVersion: v1
        kind: Node
        metadata: { name: edge8, labels: { node-role.kubernetes.io/plant: "" } }
        spec: { podCIDRs: [10.244.8.0/24] }
        """);
    var expectedNote =
        "these nodes have no node-role.kubernetes.io/edge label and are treated as cloud nodes:"
            + " edge8";
    assertThat(ProposedManifestChange.of(location, nodes, null).notes())
        .containsExactly(expectedNote);
    assertThat(ManifestValidationResult.standalone(nodes).notes()).containsExactly(expectedNote);
    assertThat(ManifestValidationResult.standalone(demo.manifests()).notes()).isEmpty();
  }

  @Test
  void existingErrorDoesNotBlockUnrelatedChange() throws Exception {
    var nodes = demo.manifests().resolve("nodes.yaml");
    Files.writeString(nodes, Files.readString(nodes).replace("10.244.3.0/24", "10.244.3.0/33"));
    var change = apply(DemoCloudNode.text("communities.yaml").replace("line-2", "line-3"));

    assertThat(change.errors()).isEmpty();
    assertThat(change.desired().errors()).hasSize(1);
  }

  @Test
  void rollsBackChangeThatAuthorityRejects() throws Exception {
    var text = DemoCloudNode.text("communities.yaml");
    var change = apply(text.replace("line-2", "line-3"));
    statuses.add(status("", "communities.yaml:3:1: not with me; go"));

    assertRejected(change, ExitCode.REFUSED, "not with me");

    assertThat(demo.manifests().resolve("communities.yaml")).hasContent(text);
    var other = directory.resolve("more.yaml");
    Files.writeString(other, text.replace("line-", "more-"));
    statuses.add(status(""));
    statuses.add(status("", "more.yaml:3:1: not with me; go"));
    assertRejected(
        ProposedManifestChange.of(location, other, null), ExitCode.REFUSED, "not with me");
    assertThat(demo.manifests().resolve("more.yaml")).doesNotExist();
    assertThat(location.directories().pendingNodes()).isEmptyFile();
  }

  @Test
  void namesAnotherReleaseAsAPossibleCauseOfAnUnknownChangeId() throws Exception {
    var change = ProposedManifestChange.of(location, null, "communities.yaml");
    statuses.add(status("another"));

    assertThatThrownBy(() -> rollout(1).apply(change))
        .hasMessageContaining("not accepted them after 1 s, or it runs another release");
  }

  @Test
  void reportsOutdatedNodeOnEveryAttempt() throws Exception {
    var change =
        apply(DemoCloudNode.text("communities.yaml").replace(", beijing.edge4]\n---", "]\n---"));
    statuses.add(status(desiredHash(change)));
    checks.add(all("healthy"));
    var withUnresponsiveEdge = new ArrayList<>(all("healthy"));
    withUnresponsiveEdge.removeIf(node -> "edge1".equals(node.get("node")));
    withUnresponsiveEdge.add(
        Json.fields(ObservedFabric.health("edge1", NodeHealth.State.UNKNOWN, 0)));
    checks.add(withUnresponsiveEdge);

    assertThatThrownBy(() -> rollout(1).apply(change))
        .isInstanceOfSatisfying(
            CommandException.class, lag -> assertThat(lag.code()).isEqualTo(ExitCode.FAILED))
        .hasMessageContaining("pending: edge1 (a cause); for details, run: selvedge doctor");
    assertThat(Files.readString(demo.manifests().resolve("communities.yaml")))
        .contains("[beijing.edge1, beijing.edge2]");

    var again = ProposedManifestChange.of(location, directory.resolve("communities.yaml"), null);
    assertThatThrownBy(() -> rollout(1).apply(again)).hasMessageContaining("pending: edge1");

    checks.add(all("healthy"));
    assertThat(rollout(10).apply(again).message()).endsWith("applied on the affected node");
    assertThat(rollout(10).apply(again).message()).doesNotContain("affected");
  }

  @Test
  void queriesNoNodeWhenTimeoutIsZero() throws Exception {
    statuses.clear();

    var outcome = rollout(0).apply(ProposedManifestChange.of(location, null, "communities.yaml"));

    assertThat(outcome.message()).contains("did not wait for nodes");
    assertThat(demo.manifests().resolve("communities.yaml")).doesNotExist();
    assertThat(new PendingManifestRolloutNodes(location.directories().pendingNodes()).nodes())
        .as("nodes that the next rollout must wait for")
        .contains("edge1");
  }

  private void assertRejected(
      ProposedManifestChange change, ExitCode code, String expectedMessage) {
    assertThatThrownBy(() -> rollout(10).apply(change))
        .isInstanceOfSatisfying(
            CommandException.class, rejection -> assertThat(rejection.code()).isEqualTo(code))
        .hasMessageContaining(expectedMessage);
  }

  private ProposedManifestChange apply(String communities) throws IOException {
    var file = directory.resolve("communities.yaml");
    Files.writeString(file, communities);
    return ProposedManifestChange.of(location, file, null);
  }

  private static String desiredHash(ProposedManifestChange change) throws IOException {
    return IntentHash.of(change.desired().good());
  }

  private static Map<String, Object> status(String desiredHash, String... problems) {
    return Map.of(
        "desired",
        desiredHash,
        "rejections",
        Stream.of(problems)
            .map(each -> Json.fields(Problem.error(each).withSubject(each.split(":", -1)[0])))
            .toList());
  }

  private static List<Map<String, Object>> all(String health) {
    var all = new ArrayList<Map<String, Object>>();
    for (var node : List.of("cloud1", "edge1", "edge2", "edge3", "edge4")) {
      all.add(check(node, true, health));
    }
    return all;
  }

  private static Map<String, Object> check(String node, boolean current, String health) {
    return Map.of(
        "node", node, "current", current, "state", health, "responded", true, "measured", Map.of());
  }

  /**
   * Creates a rollout whose observer returns the queued replies in order and then repeats the last
   * reply.
   */
  private ManifestRollout rollout(int seconds) {
    var observer =
        new ManifestRolloutObserver() {
          @Override
          public DesiredStateStatus status() {
            return Json.fromTree(next(statuses), DesiredStateStatus.class);
          }

          @Override
          public FabricHealth checks() {
            return Json.fromTree(
                Map.of("state", "healthy", "nodes", next(checks)), FabricHealth.class);
          }
        };
    return new ManifestRollout(
        observer, Duration.ofSeconds(seconds), new PrintWriter(progress), Duration.ofMillis(1));
  }

  private static <T> T next(Deque<T> answers) {
    return answers.size() > 1 ? answers.removeFirst() : answers.getFirst();
  }
}
