// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import java.time.Duration;

/**
 * The demo step that prints the tunnels and verifies that edge nodes reach each other through the relay.
 */
record ByRelay() implements DemoStep {
    @Override
    public String name() {
        return "edges reach each other through the relay";
    }

    @Override
    public String run(DemoStage stage) {
        stage.progress().show(stage.lab().snapshot().table());
        var pingers = stage.ping(Flow.of(stage.lab(), stage.pairs().direct()));
        Await.pass(Duration.ofSeconds(1));
        var reports = stage.allPassed(pingers);
        return "pinged pod and fabric addresses of %s through the relay: %d pings, none lost"
                .formatted(stage.pairs().direct(), DemoStage.total(reports));
    }
}
