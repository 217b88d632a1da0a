// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A progress line on standard error that appears if a command takes long, and is erased before the
 * command prints its result. Nothing is printed unless the command runs on a terminal. Thread-safe.
 */
public final class SlowCommandNotice implements AutoCloseable {
  private static final Duration DELAY = Duration.ofMillis(700);
  private static final String ERASE_LINE = "\r\033[K";

  private String message;
  private boolean shown;
  private boolean closed;

  private SlowCommandNotice(String message) {
    this.message = message;
  }

  /** Shows the message after a short delay, unless the notice is closed by then. */
  public static SlowCommandNotice start(String message) {
    var notice = new SlowCommandNotice(message);
    if (Terminal.columns() != Terminal.UNLIMITED) {
      Thread.ofPlatform().daemon().start(notice::showLater);
    }
    return notice;
  }

  private void showLater() {
    try {
      Thread.sleep(DELAY);
    } catch (InterruptedException interrupted) {
      return;
    }
    if (!Files.isRegularFile(Path.of("/dev/stderr"))) {
      show();
    }
  }

  /** Replaces the message. */
  public synchronized void update(String text) {
    message = text;
    if (shown) {
      show();
    }
  }

  private synchronized void show() {
    if (!closed) {
      shown = true;
      int length = Math.min(message.length(), Terminal.columns() - 1);
      System.err.print(ERASE_LINE + message.substring(0, length));
      System.err.flush();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (shown) {
      System.err.print(ERASE_LINE);
      System.err.flush();
    }
  }
}
