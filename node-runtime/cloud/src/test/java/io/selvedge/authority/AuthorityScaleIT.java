// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.postgres.PostgresExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how fast three cloud node processes that share a PostgreSQL database publish the records
 * of a large fabric, including while nodes are killed.
 *
 * <p>The manifests are read by a node that does not host the Fabric entity. {@code
 * -Dauthority.edges} sets the number of edges, with 100 per Community.
 */
@Tag("cluster")
class AuthorityScaleIT {
  private static final int EDGES = Integer.getInteger("authority.edges", 100);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;

  @Test
  void publishesAllRecordsWhenCloudNodesAreKilled() throws Exception {
    try (var cloud = new ThreeCloudNodes(directory, EDGES)) {
      var manifests = cloud.manifests();
      cloud.start(POSTGRES);
      var manifestReader = cloud.moveFabricEntityOffManifestReader();

      manifests.declare("a");
      measure(
          cloud,
          "fed",
          () -> cloud.granted("a") == EDGES && cloud.communities() == manifests.communities());

      manifests.move(EDGES / 2, "a", "b");
      measure(cloud, "one edge changed", () -> cloud.granted("b") == 1);

      manifestReader.kill();
      manifests.move(EDGES / 3, "a", "b");
      cloud.restart(manifestReader);
      measure(
          cloud,
          "manifest reader restarted, until it is Up",
          () -> manifestReader.up() == ThreeCloudNodes.ADDRESSES.size());
      measure(
          cloud,
          "one edge changed during the restart, measured from Up",
          () -> cloud.granted("b") == 2);

      cloud.awaitAllUp();
      manifests.declare("c");
      await("a third of the grants are updated")
          .atMost(cloud.timeout())
          .pollInterval(POLL_INTERVAL)
          .until(() -> cloud.granted("c") > EDGES / 3);
      var host = cloud.nodes().stream().filter(CloudNodeProcess::hostsFabricEntity).findFirst();
      assertThat(host)
          .as("the node that hosts the Fabric entity")
          .isPresent()
          .get()
          .isNotEqualTo(manifestReader);
      host.get().kill();
      measure(
          cloud,
          "remaining edges, after the Fabric entity's node was killed",
          () -> cloud.granted("c") == EDGES);

      assertThat(cloud.grants().map(NodeGrant::fabricAddress)).doesNotHaveDuplicates();
      assertThat(cloud.grants().flatMap(grant -> grant.podCidrs().stream()))
          .doesNotHaveDuplicates();
    }
  }

  private static void measure(ThreeCloudNodes cloud, String what, Callable<Boolean> condition) {
    long since = System.nanoTime();
    await(what).atMost(cloud.timeout()).pollInterval(POLL_INTERVAL).until(condition);
    System.out.printf(
        "FIGURE %d edges, %s: %.1f s%n", EDGES, what, (System.nanoTime() - since) / 1e9);
  }
}
