// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.WatcherException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ResumingWatchTest {
  /** A request never ends if its connection is broken. */
  @Test
  void endsWhenRequestOutlastsGracePeriod() {
    var end = new CompletableFuture<WatcherException>();
    var closed = new AtomicBoolean();
    ResumingWatch.RequestSender opener = (_, _, _) -> () -> closed.set(true);
    var moment = Duration.ofMillis(1);

    try (var _ = new ResumingWatch(opener, 7, moment, moment, (_, _) -> {}, end::complete)) {
      assertThat(end).succeedsWithin(Duration.ofSeconds(40));
      assertThat(end.join()).hasCauseInstanceOf(TimeoutException.class);
      assertThat(closed).isTrue();
    }
  }
}
