// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs several cloud nodes in one JVM, on loopback addresses, with TLS and the production settings.
 */
final class CloudNodes implements AutoCloseable {
  static final Bytes HMAC_KEY = Bytes.ofHex("5e".repeat(32));

  private final List<CloudNodeLocation> locations;
  private final List<CloudNode> nodes = new ArrayList<>();

  CloudNodes(int count, Path directory) throws IOException {
    locations = CloudNodeLocation.onLoopback("127.0.79.", count, directory);
  }

  /** Starts all nodes with the given journal, and waits until they form one cluster. */
  List<CloudNode> start(JournalSettings settings, List<EntityShardingConfig<?>> kinds)
      throws Exception {
    for (var location : locations) {
      var journal = JournalDatabase.open(settings, location.modeCheck());
      nodes.add(new CloudNode(location, journal, new AuthoritySharding(journal, kinds, HMAC_KEY)));
    }
    nodes.forEach(node ->
        await().atMost(Duration.ofSeconds(60)).until(() -> node.up().size() == locations.size()));
    return List.copyOf(nodes);
  }

  @Override
  public void close() throws JournalException {
    nodes.forEach(node -> node.clusterManager.close());
    for (var node : nodes) {
      await().atMost(Duration.ofSeconds(30)).until(() -> node.clusterManager.uptime().isZero());
      node.journal.close();
    }
  }
}
