// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

class LogLineLayoutTest {
  private static final String TIMESTAMP =
      "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}(Z|[+-]\\d\\d:\\d\\d) ";

  private final LogLineLayout line = new LogLineLayout();

  @Test
  void formatsLoggerMessageAndKeyValuePairs() {
    var event = event(Level.INFO, null);
    event.setKeyValuePairs(List.of(new KeyValuePair("driver", "ip"), new KeyValuePair("n", 2)));
    assertThat(line.doLayout(event))
        .matches(
            TIMESTAMP
                + "INFO  i\\.s\\.n\\.r\\.HostNetworkReconciler brought 3 driver=\"ip\" n=\"2\"\n");
  }

  @Test
  void includesStackTraceAndCause() {
    var thrown = new IllegalStateException("not now", new IOException("disk full"));
    assertThat(line.doLayout(event(Level.ERROR, thrown)))
        .matches("(?s)" + TIMESTAMP + "ERROR i\\.s\\.n\\.r\\.HostNetworkReconciler brought 3\n.*")
        .contains(
            "\njava.lang.IllegalStateException: not now\n\tat io.selvedge.logging.LogLineLayout")
        .contains("\nCaused by: java.io.IOException: disk full\n")
        .satisfies(text -> assertThat(text.lines().count()).isBetween(4L, 27L));
  }

  private static LoggingEvent event(Level level, @Nullable Throwable thrown) {
    var logger = new LoggerContext().getLogger("io.selvedge.node.reconcile.HostNetworkReconciler");
    return new LoggingEvent("", logger, level, "brought {}", thrown, new Object[] {3});
  }
}
