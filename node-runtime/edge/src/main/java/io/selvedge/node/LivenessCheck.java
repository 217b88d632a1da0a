// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/** What a watchdog asks of a node. Thread-safe. */
public interface LivenessCheck {
    /** Ends once the machine was brought to a plan, or as far as it could be. */
    CompletionStage<Void> begun();

    /** The parts that hang, so that a new process would serve better, and for how long. */
    SortedMap<String, Duration> hung();

    /** Has its status say which parts are silent for longer. */
    void sayHung(Duration patience);
}
