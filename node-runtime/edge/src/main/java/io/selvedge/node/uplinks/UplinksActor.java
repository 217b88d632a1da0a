// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.replication.HostAddressRescanSchedule;
import io.selvedge.node.timer.AdaptiveTicker;
import io.selvedge.plan.SelectedUplinks;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link UplinkController} once per second, or less often while it is idle, and notifies
 * the node's core logic when the selected uplink changes.
 */
public final class UplinksActor {
  private static final Duration ROUND_INTERVAL = Duration.ofSeconds(1);

  /** The timer message that triggers the next round of uplink selection. */
  public record Tick() {}

  private UplinksActor() {}

  public static Behavior<Tick> create(
      UplinkController controller, Consumer<NodeAgentInputEvent> core) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var ticker =
              new AdaptiveTicker<>(
                  context, timers, new Tick(), ROUND_INTERVAL, HostAddressRescanSchedule.INTERVAL);
          controller.onChange(ticker::wake);
          return running(null, ticker, controller, core);
        }));
  }

  private static Behavior<Tick> running(
      @Nullable SelectedUplinks lastChoice,
      AdaptiveTicker<Tick> ticker,
      UplinkController controller,
      Consumer<NodeAgentInputEvent> core) {
    return Behaviors.receive(Tick.class)
        .onAnyMessage(_ -> {
          var choice = controller.next();
          ticker.endTick(controller.isIdle());
          if (choice.equals(lastChoice)) {
            return Behaviors.same();
          }
          core.accept(new NodeAgentInputEvent.UplinkChanged(choice));
          return running(choice, ticker, controller, core);
        })
        .onSignal(
            PostStop.class,
            _ -> {
              controller.close();
              return Behaviors.same();
            })
        .build();
  }
}
