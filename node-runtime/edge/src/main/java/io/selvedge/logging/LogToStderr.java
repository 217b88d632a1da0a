// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.turbo.MDCFilter;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.spi.FilterReply;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/**
 * Configures Logback to log to standard error, at the level set by {@code -Dselvedge.log} (default:
 * WARN).
 *
 * <p>Logback finds this class through the service loader. An XML configuration would load about 600
 * more classes on every node. A file given with {@code -Dlogback.configurationFile} replaces this
 * configuration.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogToStderr extends ContextAwareBase implements Configurator {
  private static final int RECENT_BYTES = 256 << 10;

  /** The end of the log, for support bundles, because a pod cannot read its own log. */
  private static final ByteArrayOutputStream RECENT = new ByteArrayOutputStream();

  /** Returns the last 128 to 256 KiB of the log. */
  public static String recentLines() {
    return RECENT.toString(StandardCharsets.UTF_8);
  }

  private static synchronized void remember(byte[] line) {
    if (RECENT.size() + line.length > RECENT_BYTES) {
      var old = RECENT.toByteArray();
      RECENT.reset();
      RECENT.write(old, old.length / 2, old.length - old.length / 2);
    }
    RECENT.writeBytes(line);
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty("logback.configurationFile") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    configure(context, System.getProperty("selvedge.log", "WARN"));
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  static void configure(LoggerContext context, String levelName) {
    var simulated = new MDCFilter();
    simulated.setMDCKey("simulated");
    simulated.setValue("true");
    simulated.setOnMatch("DENY");
    simulated.start();
    context.addTurboFilter(simulated);

    var line = new LogLineLayout();
    line.setContext(context);
    line.start();
    var encoder =
        new LayoutWrappingEncoder<ILoggingEvent>() {
          @Override
          public byte[] encode(ILoggingEvent event) {
            var bytes = super.encode(event);
            remember(bytes);
            return bytes;
          }
        };
    encoder.setContext(context);
    encoder.setLayout(line);
    encoder.start();
    var stderr = new ConsoleAppender<ILoggingEvent>();
    stderr.setContext(context);
    stderr.setTarget("System.err");
    stderr.setEncoder(encoder);
    stderr.start();
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(stderr);
    var level = Level.toLevel(levelName, Level.WARN);
    root.setLevel(level);
    if (level.equals(Level.INFO)) {
      hideRoutineMessages(context, stderr);
    }
    // Hikari warns whenever it instantiates a JDBC driver itself, which is how the H2 driver is
    // created.
    context.getLogger("com.zaxxer.hikari.util.DriverDataSource").setLevel(Level.ERROR);
    // Flyway warns about every H2 version that is newer than Flyway itself.
    context.getLogger("org.flywaydb.core.internal.database").setLevel(Level.ERROR);
    // Fabric8 logs every closed watch as an error. Selvedge's Kubernetes code logs the real
    // failures itself.
    context.getLogger("io.fabric8").setLevel(Level.OFF);
    // These Akka loggers write two lines per second for each unreachable cloud node. Selvedge's
    // own discovery logs only when reachability changes.
    context.getLogger("akka.management.cluster.bootstrap.internal").setLevel(Level.OFF);
    context.getLogger("akka.discovery.kubernetes").setLevel(Level.OFF);
  }

  /**
   * Limits libraries to warnings. Akka also warns whenever a member is starting, restarting, idle
   * or offline, which is normal here. Its downing decisions and TLS failures remain visible.
   */
  private static void hideRoutineMessages(LoggerContext context, Appender<ILoggingEvent> log) {
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    context.getLogger("io.selvedge").setLevel(Level.INFO);
    context.getLogger("akka.cluster").setLevel(Level.ERROR);
    context.getLogger("akka.cluster.sbr").setLevel(Level.WARN);
    context.getLogger("akka.remote").setLevel(Level.ERROR);
    log.addFilter(
        new Filter<>() {
          @Override
          public FilterReply decide(ILoggingEvent event) {
            return event.getLoggerName().equals("akka.stream.Materializer")
                    && Stream.of("StreamTcpException", "OutboundStreamStopIdleSignal")
                        .anyMatch(event.getFormattedMessage()::contains)
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
          }
        });
  }
}
