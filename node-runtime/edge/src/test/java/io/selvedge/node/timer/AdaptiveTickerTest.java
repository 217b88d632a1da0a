// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.timer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Behaviors;
import java.io.Closeable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AdaptiveTickerTest {
  private static final String TICK = "tick";
  private static final String SYNC = "sync";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
  private final TestProbe<String> synced = kit.createTestProbe();
  private final CompletableFuture<AdaptiveTicker<String>> ticker = new CompletableFuture<>();
  private final AtomicBoolean idle = new AtomicBoolean();
  private final AtomicInteger ticks = new AtomicInteger();
  private final ActorRef<String> actor =
      kit.spawn(
          Behaviors.setup(context ->
              Behaviors.<String>withTimers(timers -> {
                ticker.complete(
                    new AdaptiveTicker<>(
                        context, timers, TICK, Duration.ofSeconds(1), Duration.ofSeconds(5)));
                return Behaviors.receiveMessage(message -> {
                  receive(message);
                  return Behaviors.same();
                });
              })));

  private void receive(String message) {
    if (message.equals(TICK)) {
      ticks.incrementAndGet();
      ticker.join().endTick(idle.get());
    } else {
      synced.ref().tell(message);
    }
  }

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void ticksAtLongerIntervalOnlyWhileIdle() {
    assertThat(ticksIn(6)).isEqualTo(6);

    idle.set(true);
    assertThat(ticksIn(AdaptiveTicker.IDLE_AFTER_TICKS)).isEqualTo(AdaptiveTicker.IDLE_AFTER_TICKS);
    assertThat(ticksIn(10)).isEqualTo(2);

    idle.set(false);
    ticksIn(5);
    assertThat(ticksIn(6)).isEqualTo(6);
  }

  @Test
  void sendsOneTickForBurstOfEventsAndRestoresNormalInterval() {
    idle.set(true);
    ticksIn(AdaptiveTicker.IDLE_AFTER_TICKS);
    ticks.set(0);

    for (int i = 0; i < 100; i++) {
      ticker.join().wake();
    }
    advance(AdaptiveTicker.WAKE_DELAY);

    // The first idle tick is aligned to the real clock, and can fall into the delay.
    assertThat(ticks.get()).isBetween(1, 2);
    assertThat(ticksIn(3)).isEqualTo(3);
  }

  @Test
  void staysAtNormalIntervalIfEventArrivesBeforeLastIdleTick() {
    idle.set(true);
    ticksIn(AdaptiveTicker.IDLE_AFTER_TICKS - 1);

    ticker.join().wake();

    assertThat(ticksIn(4)).isEqualTo(4);
  }

  @Test
  void ignoresEventAfterActorSystemHasTerminated() {
    var stopping = ActorTestKit.create();
    var slow = new CompletableFuture<AdaptiveTicker<String>>();
    stopping.spawn(
        Behaviors.<String>setup(context ->
            Behaviors.withTimers(timers -> {
              var created = new AdaptiveTicker<>(context, timers, TICK, TIMEOUT, TIMEOUT);
              for (int i = 0; i < AdaptiveTicker.IDLE_AFTER_TICKS; i++) {
                created.endTick(true);
              }
              slow.complete(created);
              return Behaviors.ignore();
            })));
    assertThat(slow.join().isSlow()).isTrue();
    stopping.shutdownTestKit();

    // The scheduler closes shortly after the termination.
    var scheduler = (Closeable) stopping.system().classicSystem().scheduler();
    assertThatCode(scheduler::close).doesNotThrowAnyException();
    assertThatCode(slow.join()::wake).doesNotThrowAnyException();
  }

  private int ticksIn(int seconds) {
    ticks.set(0);
    for (int i = 0; i < seconds; i++) {
      advance(Duration.ofSeconds(1));
    }
    return ticks.get();
  }

  private void advance(Duration duration) {
    ticker.join();
    ManualTime.get(kit.system()).timePasses(duration);
    actor.tell(SYNC);
    synced.expectMessage(TIMEOUT, SYNC);
  }
}
