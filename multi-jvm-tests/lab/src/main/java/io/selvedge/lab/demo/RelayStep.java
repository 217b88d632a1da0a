// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import java.time.Duration;

/**
 * The demo step that prints the tunnels and verifies that edge nodes reach each other through the
 * relay.
 */
record RelayStep() implements DemoStep {
    @Override
    public String name() {
        return "edges reach each other through the relay";
    }

    @Override
    public String run(DemoContext context) {
        context.progress().printRaw(context.lab().snapshot().table());
        var pingers = context.ping(PingStream.of(context.lab(), context.pairs().direct()));
        Await.sleep(Duration.ofSeconds(1));
        var reports = context.stopAndRequireNoLoss(pingers);
        return "pinged pod and fabric addresses of %s through the relay: %d pings, none lost"
                .formatted(context.pairs().direct(), DemoContext.totalSent(reports));
    }
}
