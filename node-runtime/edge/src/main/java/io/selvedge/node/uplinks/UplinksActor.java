// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.node.core.NodeInput;
import io.selvedge.plan.UplinkChoice;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link UplinkController} once per second, and notifies the node's core logic when the selected uplink changes.
 */
public final class UplinksActor {
    private static final Duration ROUND = Duration.ofSeconds(1);

    /**
     * The timer message that triggers the next round of uplink selection.
     */
    public record RoundOver() {}

    private UplinksActor() {}

    public static Behavior<RoundOver> create(UplinkController keeper, Consumer<NodeInput> core) {
        return Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new RoundOver(), ROUND);
            return after(null, keeper, core);
        });
    }

    private static Behavior<RoundOver> after(
            @Nullable UplinkChoice told, UplinkController keeper, Consumer<NodeInput> core) {
        return Behaviors.receive(RoundOver.class)
                .onAnyMessage(_ -> {
                    var way = keeper.next();
                    if (way.equals(told)) {
                        return Behaviors.same();
                    }
                    core.accept(new NodeInput.Steered(way));
                    return after(way, keeper, core);
                })
                .onSignal(
                        PostStop.class,
                        _ -> {
                            keeper.close();
                            return Behaviors.same();
                        })
                .build();
    }
}
