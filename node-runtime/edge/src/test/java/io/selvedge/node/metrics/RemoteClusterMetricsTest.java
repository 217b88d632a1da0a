// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestPayloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests the metrics about remote clusters on a connector of the host. */
class RemoteClusterMetricsTest {
  @Test
  void describesEachRemoteCluster() throws IOException {
    var set = new GlobalServiceFixture();
    set.export(SHANGHAI, till(pod(SHANGHAI, EDGE)));
    var old = GlobalServiceFixture.BERLIN.admission();
    set.replace(
        TestCluster.BEIJING.admit(
            TestPayloads.admission(
                old.name(),
                old.root(),
                old.podCidrs(),
                old.reservedCidrs(),
                old.controlCidr(),
                old.exportNamespaces(),
                old.communities(),
                true),
            9));
    set.exports = set.exports.with("beijing", "cloud1", set.exports.of("shanghai", "cloud1"));
    var inputs = set.snapshot(CONNECTOR);
    var status = new NodeStatusRegistry();
    status.publish(new NodeStatusRegistry.ViewAndPlan(set.view, inputs.plan()));
    status.publish(new NodeStatusRegistry.ServiceRuleInputs(set.services, null, "", inputs));
    status.publish(
        new NodeStatusRegistry.RemoteClusterPaths(
            new TreeMap<>(
                Map.of(
                    "shanghai",
                    path("shanghai", RemoteClusterRoutes.State.RELAYED)
                        .withEdges(
                            List.of(
                                new RemoteClusterEdgePath(
                                    new RecordSubjectId("shanghai", "edge1"), null, ""))),
                    "suzhou",
                    path("suzhou", RemoteClusterRoutes.State.DOWN)))));
    status.publish(
        new NodeStatusRegistry.RemoteClusterRejections(
            new TreeMap<>(
                Map.of("suzhou", new TreeMap<>(Map.of(GossipRejectionReason.BAD_SIGNATURE, 3L))))));
    var text = new PrometheusWriter();

    RemoteClusterMetrics.write(text, status, Instant.ofEpochSecond(1_090));

    var scraped = PrometheusScrape.parse(text.toString());
    var shanghai = "remote_cluster=\"shanghai\"";
    var suzhou = "remote_cluster=\"suzhou\"";
    assertThat(scraped.family(Metric.CLUSTER_REACHABLE).samples())
        .containsOnly(entry(shanghai, 1.0), entry(suzhou, 0.0));
    assertThat(scraped.family(Metric.CLUSTER_PATH).samples())
        .hasSize(6)
        .contains(
            entry(shanghai + ",path=\"relayed\"", 1.0), entry(shanghai + ",path=\"direct\"", 0.0));
    assertThat(scraped.family(Metric.CLUSTER_EDGES).samples())
        .containsOnly(
            entry(shanghai + ",path=\"relay\"", 1.0), entry(shanghai + ",path=\"direct\"", 0.0));
    assertThat(scraped.family(Metric.CLUSTER_DATA_AGE_SECONDS).samples())
        .containsOnly(entry(shanghai, 0.0), entry(suzhou, 90.0));
    assertThat(scraped.family(Metric.CLUSTER_UNTRUSTED).samples())
        .containsOnly(entry("remote_cluster=\"berlin\",reason=\"removed\"", 1.0));
    assertThat(scraped.family(Metric.CLUSTER_IMPORTED_SERVICES).samples())
        .containsOnly(entry(shanghai, 1.0), entry(suzhou, 0.0));
    assertThat(scraped.family(Metric.CLUSTER_EXPORTED_SERVICES).samples().values())
        .containsExactly(1.0);
    assertThat(scraped.family(Metric.CLUSTER_REJECTED_TOTAL).samples())
        .containsOnly(entry(suzhou + ",reason=\"bad-signature\"", 3.0));
    var alerts = Files.readString(Path.of("../../deploy/chart/monitoring/alerts.yaml"));
    assertThat(Pattern.compile("selvedge_cluster_\\w+").matcher(alerts).results())
        .as("the series that the alert rules use")
        .isNotEmpty()
        .allSatisfy(series -> assertThat(text.toString()).contains(series.group() + "{"));
  }

  private static RemoteClusterPath path(String name, RemoteClusterRoutes.State state) {
    return new RemoteClusterPath(
        name,
        new RemoteClusterRoutes.Route(state, "cloud1", 1_000),
        null,
        null,
        List.of(),
        List.of());
  }
}
