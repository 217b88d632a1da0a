// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.slf4j.LoggerFactory;

/**
 * Captures log messages and their exception causes. The log is the only evidence of a failed join
 * or connection attempt.
 */
final class ClusterLogCapture extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private final Queue<String> lines = new ConcurrentLinkedQueue<>();
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

  ClusterLogCapture() {
    root.setLevel(Level.INFO);
    ((Logger) LoggerFactory.getLogger(AkkaClusterManager.class)).setLevel(Level.DEBUG);
    root.addAppender(this);
    setContext(root.getLoggerContext());
    start();
  }

  /** Waits up to 60 s until at least {@code times} lines match the regular expression. */
  void await(String regex, int times) {
    var pattern = Pattern.compile(regex);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> lines.stream().filter(line -> pattern.matcher(line).find()).count() >= times);
  }

  /** Returns the lines that contain the text. */
  List<String> containing(String text) {
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  @Override
  protected void append(ILoggingEvent event) {
    var line = new StringBuilder(event.getFormattedMessage());
    for (IThrowableProxy cause = event.getThrowableProxy();
        cause != null;
        cause = cause.getCause()) {
      line.append(" <- ").append(cause.getMessage());
    }
    lines.add(line.toString());
  }

  @Override
  public void close() {
    root.detachAppender(this);
    stop();
  }
}
