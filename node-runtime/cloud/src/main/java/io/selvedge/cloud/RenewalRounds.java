// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.Renewer;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.NodeAuthority;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Periodically runs a {@link Renewer} to renew node certificates, and reports its failures as faults. Runs until interrupted.
 */
record RenewalRounds(Renewer renewer, NodeAuthority.Host host) implements Runnable {
    private static final String PART = "renewal";
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /**
     * Only nodes that responded within this time are contacted, because connecting to an unreachable node takes long to fail.
     */
    private static final Duration SEEN_WITHIN = Duration.ofSeconds(30);

    @Override
    public void run() {
        try {
            while (true) {
                Thread.sleep(PAUSE);
                round();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void round() {
        var now = Instant.now();
        var seen = host.seen().get();
        // Only a connector has tunnels to all nodes, so other cloud nodes assume that an unseen
        // node is reachable.
        var unseen = host.identity().grant().isConnector() ? Instant.MIN : now;
        try {
            var refusals =
                    renewer.round(
                            this::granted,
                            node -> seen.getOrDefault(node, unseen).isAfter(now.minus(SEEN_WITHIN)),
                            now);
            if (refusals.isEmpty()) {
                host.faults().clear(PART);
            } else {
                host.faults()
                        .say(
                                PART,
                                "failed to renew the certificate of %s: %s"
                                        .formatted(
                                                refusals.firstKey(),
                                                refusals.get(refusals.firstKey())));
            }
        } catch (IOException | RuntimeException failed) {
            host.faults().say(PART, "failed to renew certificates: " + failed.getMessage());
        }
    }

    private List<NodeGrant> granted() {
        return host.believed().get().grants().values().stream()
                .map(View.Believed::payload)
                .toList();
    }
}
