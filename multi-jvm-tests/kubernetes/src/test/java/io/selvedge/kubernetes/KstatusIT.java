// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.RolloutReport.Stage;
import io.selvedge.node.testing.ObservedFabric;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the status of Selvedge's own CRDs with the kstatus library, on which Helm and Flux wait.
 */
@Tag("kubernetes")
class KstatusIT {
  /** Only checks that a control plane can run on this host. The test starts its own. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final String OBJECTS =
"""
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: line-1 }
spec: { members: [beijing.node1, beijing.node2] }
---
apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: shanghai }
spec: { cidrs: [10.250.0.0/16] }
---
apiVersion: dns.fabedge.io/v1alpha1
kind: GlobalService
metadata: { name: foreign, namespace: default }
spec: { type: ClusterIP }
""";

  private static final String FABRIC = "fabrics.selvedge.io/beijing";
  private static final String COMMUNITY = "communities.fabedge.io/line-1";
  private static final String CLUSTER = "clusters.fabedge.io/shanghai";
  private static final String FOREIGN = "globalservices.dns.fabedge.io/foreign";

  @Test
  void reportsWhetherEachGenerationIsInEffectWhileAllEdgesAreOffline(@TempDir Path state)
      throws Exception {
    var all = List.of(FABRIC, COMMUNITY, CLUSTER, FOREIGN);
    try (Stream<Path> crds = Files.list(ChartDeployer.CHART_DIRECTORY.resolve("crds"))) {
      assertThat(crds.map(crd -> String.valueOf(crd.getFileName())))
          .containsExactlyInAnyOrderElementsOf(
              all.stream().map(each -> each.replaceFirst("/.*", ".yaml")).toList());
    }
    try (var cluster = ControlPlane.start()) {
      ChartDeployer.apply(cluster);
      cluster.kubectl("delete", "validatingadmissionpolicybindings", "--all");
      cluster.apply(SampleManifests.fabricOf(2) + OBJECTS);
      for (var object : all) {
        assertThat(of(cluster, object)).as(object).startsWith("InProgress");
      }

      var access = ChartDeployer.cloudNodeAccess(cluster);
      var offline =
          new ObservedFabric()
              .add("node0", "node0", Trait.CONNECTOR)
              .add("node1", "node1", Trait.EDGE, "node0")
              .add("node2", "node2", Trait.EDGE, "node0")
              .switchOff("node1")
              .switchOff("node2")
              .health();
      var effective = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
      try (var status =
              KubeStatusWriter.start(
                  access,
                  new KubeStatusWriter.NodeHealthSource(
                      _ -> ApiResponse.ok(offline), Map::of, () -> 0),
                  ControlLoopClock.SYSTEM);
          var source =
              new KubernetesIntentSource(
                  access,
                  EnumSet.allOf(IntentObjectKind.class),
                  _ -> List.of(),
                  new ResourceVersionCheckpointFile(state.resolve("version")),
                  1,
                  status)) {
        source.start(declared -> {
          if (declared instanceof IntentSourceReadResult.Snapshot whole) {
            try {
              status.updateIntent(whole, effective.update("kubernetes", whole));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        });
        status.leader(true);
        for (var object : List.of(FABRIC, COMMUNITY, CLUSTER)) {
          expect(cluster, object, "Current.*");
        }
        expect(cluster, FOREIGN, "Failed.*");

        status.leader(false);
        patch(cluster, COMMUNITY, "members: [beijing.node1, beijing.nod2]");
        assertThat(of(cluster, COMMUNITY)).startsWith("InProgress");
        status.leader(true);
        expect(cluster, COMMUNITY, "Failed.*nod2.*");
        patch(cluster, COMMUNITY, "members: [beijing.node1, beijing.connector]");
        expect(cluster, COMMUNITY, "Current.*");

        patch(cluster, CLUSTER, "cidrs: [10.244.0.0/16]");
        expect(cluster, CLUSTER, "Failed.*overlaps.*");

        patch(cluster, FABRIC, "workloads: { image: a, arguments: { proxy-mode: ipvs } }");
        awaitReady(cluster, "2 RollingOut");
        assertThat(of(cluster, FABRIC)).startsWith("InProgress");
        var uid = cluster.kubectl("get", FABRIC, "-ojsonpath={.metadata.uid}");
        status.updateRollout(
            new RolloutReport(uid, 2, "a", Stage.STOPPED, false, "at node1", Map.of()));
        expect(cluster, FABRIC, "Failed.*the rollout of a has stopped: at node1.*");
        await()
            .untilAsserted(() ->
                assertThat(cluster.kubectl("get", "events", "--namespace=default"))
                    .containsPattern("Warning +RolloutStopped .*the rollout of a has stopped"));
        status.updateRollout(new RolloutReport(uid, 2, "a", Stage.RESUMED, true, "", Map.of()));
        expect(cluster, FABRIC, "Current.*");
        patch(cluster, FABRIC, "workloads: { image: b }");
        awaitReady(cluster, "3 RollingOut");
        assertThat(of(cluster, FABRIC)).startsWith("InProgress");
        patch(cluster, FABRIC, "connectors: [{ node: missing, publicAddresses: [203.0.113.1] }]");
        expect(cluster, FABRIC, "Failed.*missing.*");
      }
    }
  }

  private static void awaitReady(ControlPlane cluster, String generationAndReason) {
    var path =
        "-ojsonpath={.status.observedGeneration} {.status.conditions[?(@.type=='Ready')].reason}";
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> assertThat(cluster.kubectl("get", FABRIC, path)).isEqualTo(generationAndReason));
  }

  private static void patch(ControlPlane cluster, String object, String spec) throws IOException {
    cluster.kubectl("patch", object, "--type=merge", "--patch=spec: { %s }".formatted(spec));
  }

  private static void expect(ControlPlane cluster, String object, String pattern) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(of(cluster, object)).as(object).matches("(?s)" + pattern));
  }

  /** Returns the status and the message that kstatus computes for an object. */
  static String of(ControlPlane cluster, String object, String... options)
      throws IOException, KubernetesBinaries.Unavailable {
    var get =
        Stream.concat(Stream.of("get", object, "--output=json"), Stream.of(options))
            .toArray(String[]::new);
    return ProcessRunner.runOrThrow(
        List.of(KubernetesBinaries.find(Path.of("../.."), "kstatus").path("kstatus")),
        cluster.kubectl(get));
  }
}
