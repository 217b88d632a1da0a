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

/** Has a {@link Renewer} make its rounds until it is interrupted, and says what keeps it. */
record RenewalRounds(Renewer renewer, NodeAuthority.Host host) implements Runnable {
    private static final String PART = "renewal";
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** Each that is asked in vain is dialled for long. */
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
        // Only a connector has tunnels to all.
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
                                "%s says: %s"
                                        .formatted(
                                                refusals.firstKey(),
                                                refusals.get(refusals.firstKey())));
            }
        } catch (IOException | RuntimeException failed) {
            host.faults().say(PART, "no certificate is renewed: " + failed.getMessage());
        }
    }

    private List<NodeGrant> granted() {
        return host.believed().get().grants().values().stream()
                .map(View.Believed::payload)
                .toList();
    }
}
