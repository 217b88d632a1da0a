// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.logging;

import ch.qos.logback.classic.pattern.TargetLengthBasedClassNameAbbreviator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import org.jspecify.annotations.Nullable;

/**
 * Formats a log event as one line with the time, level, logger, message and key-value pairs,
 * followed by the first stack frames of any exception. Logback's pattern layout would load about
 * 200 classes to produce the same output.
 */
final class LogLineLayout extends LayoutBase<ILoggingEvent> {
  private static final int MAX_FRAMES = 12;
  private static final int NAME_LENGTH = 24;

  private final DateTimeFormatter time =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX").withZone(ZoneId.systemDefault());
  private final TargetLengthBasedClassNameAbbreviator abbreviator =
      new TargetLengthBasedClassNameAbbreviator(NAME_LENGTH);

  @Override
  public String doLayout(ILoggingEvent event) {
    var line = new StringBuilder(160);
    time.formatTo(Instant.ofEpochMilli(event.getTimeStamp()), line);
    line.append(' ').append(event.getLevel());
    line.append(event.getLevel().levelStr.length() < 5 ? "  " : " ");
    line.append(abbreviator.abbreviate(event.getLoggerName())).append(' ');
    line.append(event.getFormattedMessage());
    var pairs = event.getKeyValuePairs();
    if (pairs != null) {
      for (var pair : pairs) {
        line.append(' ').append(pair.key).append("=\"").append(pair.value).append('"');
      }
    }
    line.append('\n');
    append(line, event.getThrowableProxy());
    return line.toString();
  }

  private static void append(StringBuilder lines, @Nullable IThrowableProxy thrown) {
    if (thrown == null) {
      return;
    }
    ThrowableProxyUtil.subjoinFirstLine(lines, thrown);
    lines.append('\n');
    var frames = thrown.getStackTraceElementProxyArray();
    int own = frames.length - thrown.getCommonFrames();
    for (int i = 0; i < Math.min(own, MAX_FRAMES); i++) {
      lines.append('\t').append(frames[i]).append('\n');
    }
    append(lines, thrown.getCause());
  }
}
