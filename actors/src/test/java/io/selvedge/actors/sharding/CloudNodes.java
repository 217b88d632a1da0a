// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.Journal;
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
    static final Bytes SEAL_KEY = Bytes.ofHex("5e".repeat(32));

    private final List<Place> places;
    private final List<CloudNode> nodes = new ArrayList<>();

    CloudNodes(int count, Path folder) throws IOException {
        places = Place.onLoopback("127.0.79.", count, folder);
    }

    /**
     * Starts all nodes with the given journal, and waits until they form one cluster.
     */
    List<CloudNode> start(JournalSettings settings, List<ShardedKind<?>> kinds) throws Exception {
        for (var place : places) {
            var journal = Journal.open(settings, place.claim());
            nodes.add(new CloudNode(place, journal, new Sharding(journal, kinds, SEAL_KEY)));
        }
        nodes.forEach(node ->
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> node.up().size() == places.size()));
        return List.copyOf(nodes);
    }

    @Override
    public void close() throws JournalException {
        nodes.forEach(node -> node.plane.close());
        for (var node : nodes) {
            await().atMost(Duration.ofSeconds(30)).until(() -> node.plane.uptime().isZero());
            node.journal.close();
        }
    }
}
