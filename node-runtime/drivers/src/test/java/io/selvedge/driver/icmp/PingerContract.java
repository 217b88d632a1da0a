// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.icmp.IcmpPinger.EchoResult;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.PathRttLossEstimator;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The behavior of every {@link IcmpPinger}. The host has the addresses 192.0.2.1 and 2001:db8::1,
 * and only 192.0.2.2 and 2001:db8::2 reply.
 */
abstract class PingerContract {
  static final IpAddress OWN = IpAddress.parse("192.0.2.1");
  static final IpAddress PEER = IpAddress.parse("192.0.2.2");
  static final IpAddress UNRESPONSIVE = IpAddress.parse("192.0.2.3");
  static final IpAddress MISSING_SOURCE = IpAddress.parse("192.0.2.99");
  static final IcmpEchoRequestFormat EMPTY = IcmpEchoRequestFormat.of(OWN, 0);

  abstract IcmpPinger pinger();

  /** Delays the reply to the next request to {@link #PEER}, at least until the result is run. */
  abstract Runnable delayNextReply();

  /** Records the calls of a listener. */
  private record Recorder(int timeoutMillis, List<String> calls)
      implements IcmpPinger.AdaptiveTimeoutListener {
    Recorder(int timeoutMillis) {
      this(timeoutMillis, new CopyOnWriteArrayList<>());
    }

    @Override
    public int timeoutMillis(IpAddress target) {
      return timeoutMillis;
    }

    @Override
    public void onEcho(EchoResult echo) {
      calls.add(echo.isAnswered() ? "reply" : "lost");
    }

    @Override
    public void onLateReply(EchoResult echo) {
      calls.add("late reply");
    }

    @Override
    public void onEnd(@Nullable IOException failure) {
      calls.add("end");
    }
  }

  /** Lets 100 ms of the pinger's time pass. */
  private void pause() throws IOException {
    pinger().send(new PingSeries(EMPTY, List.of(UNRESPONSIVE), 1, 0, 100));
  }

  private void awaitCalls(Recorder listener, String... calls) throws IOException {
    for (int i = 0; i < 300 && listener.calls().size() < calls.length; i++) {
      pause();
    }
    assertThat(listener.calls()).containsExactly(calls);
  }

  @Test
  void reportsLateReplyToAdaptiveListenerAfterEnd() throws IOException {
    var release = delayNextReply();
    var listener = new Recorder(0);
    pinger().start(new PingSeries(EMPTY, List.of(PEER), 1, 0, 10), 0, listener);
    awaitCalls(listener, "lost", "end");

    release.run();

    awaitCalls(listener, "lost", "end", "late reply");
  }

  @Test
  void waitsForAdaptiveTimeoutEvenAfterSeriesIsStopped() throws IOException {
    var release = delayNextReply();
    var listener = new Recorder(PathRttLossEstimator.MAX_MILLIS);
    var stop = pinger().start(new PingSeries(EMPTY, List.of(PEER), 2, 60_000, 10), 0, listener);
    pause();

    stop.run();
    release.run();

    awaitCalls(listener, "reply");
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.1, 192.0.2.2, 192.0.2.3, 198.51.100.1, 0",
    "192.0.2.1, 192.0.2.2, 192.0.2.3, 2001:db8::3, 5",
    "2001:db8::1, 2001:db8::2, 2001:db8::3, 2001:db8:1::1, 0",
    "2001:db8::1, 2001:db8::2, 2001:db8::3, 192.0.2.3, 1500"
  })
  void reportsEachRequestOnce(
      String own, String peer, String unresponsive, String unrouted, int bytes) throws IOException {
    var targets = List.of(unresponsive, unrouted, peer).stream().map(IpAddress::parse).toList();
    var format = IcmpEchoRequestFormat.of(IpAddress.parse(own), bytes);

    var echoes = pinger().send(new PingSeries(format, targets, 3, 10, 500));

    for (var target : targets) {
      assertThat(echoes)
          .filteredOn(echo -> echo.target().equals(target))
          .allMatch(echo -> echo.isAnswered() == target.equals(targets.getLast()))
          .extracting(EchoResult::round)
          .containsExactlyInAnyOrder(0L, 1L, 2L);
    }
  }

  @Test
  void findsResponders() throws IOException {
    assertThat(pinger().responders(EMPTY, List.of(UNRESPONSIVE, PEER), 2, 200))
        .containsExactly(PEER);
    assertThat(pinger().responders(EMPTY, List.of(), 2, 200)).isEmpty();
  }

  @Test
  void failsWithoutSourceAddress() {
    var series =
        new PingSeries(IcmpEchoRequestFormat.of(MISSING_SOURCE, 0), List.of(PEER), 1, 0, 100);
    assertThatThrownBy(() -> pinger().send(series)).hasMessageContaining("192.0.2.99");
  }

  @Test
  void reportsNothingAfterListenerStopsSeries() throws IOException {
    var calls = new CopyOnWriteArrayList<String>();
    var stop = new AtomicReference<Runnable>(() -> {});
    var listener =
        new IcmpPinger.EchoListener() {
          @Override
          public void onEcho(EchoResult echo) {
            calls.add("echo");
            stop.get().run();
          }

          @Override
          public void onEnd(@Nullable IOException failure) {
            calls.add("end");
          }
        };
    var series = new PingSeries(EMPTY, List.of(PEER, PEER, UNRESPONSIVE), 2, 10, 50);
    pinger().execute(() -> stop.set(pinger().start(series, 0, listener)));

    pinger().send(new PingSeries(EMPTY, List.of(UNRESPONSIVE), 2, 100, 200));

    assertThat(calls).containsExactly("echo");
  }
}
