// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.selvedge.failure.FailureReporter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class ExceptionLoggingSchedulerTest {
  @Test
  void logsExceptionOfScheduledTask() throws Exception {
    var logger = (Logger) LoggerFactory.getLogger(FailureReporter.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    logger.setLevel(Level.ERROR);
    Runnable failing =
        () -> {
          throw new IllegalStateException("injected failure");
        };
    try (var scheduler = new ExceptionLoggingScheduler(Thread.ofPlatform().factory())) {
      var _ = scheduler.schedule(failing, 0, TimeUnit.SECONDS);
      scheduler.submit(() -> {}).get();
    } finally {
      logger.setLevel(null);
      logger.setAdditive(true);
      logger.detachAppender(log);
    }

    assertThat(log.list)
        .map(each -> each.getThrowableProxy().getMessage())
        .containsOnlyOnce("injected failure");
  }
}
