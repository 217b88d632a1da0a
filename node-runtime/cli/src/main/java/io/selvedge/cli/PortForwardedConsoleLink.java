// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A link to a console whose port this process forwards. Closing it, or stopping the process with
 * Ctrl-C, ends the link's session. Thread-safe.
 */
final class PortForwardedConsoleLink implements AutoCloseable {
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration LOGOUT_TIMEOUT = Duration.ofSeconds(5);

  private final int port;
  private final String path;
  private final PrintWriter err;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable Path page;

  /**
   * Creates the link without connecting to the port.
   *
   * @param path a validated path of the form {@code /login?token=TOKEN}
   */
  PortForwardedConsoleLink(int port, String path, PrintWriter err) {
    this.port = port;
    this.path = path;
    this.err = err;
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "console-logout"));
  }

  /** Checks that the console answers, because a forwarded port connects only when it is used. */
  boolean isReachable() {
    return !status("/", CHECK_TIMEOUT).isEmpty();
  }

  /**
   * Writes a page that redirects to the link and that only this user can read. A browser opens the
   * page instead of the link, because all users of a host can read a process's arguments.
   */
  Path writeRedirectPage(Path directory) throws IOException {
    // A temporary file is created with the mode 0600.
    var file = Files.createTempFile(directory, "selvedge-console-", ".html");
    page = file;
    return Files.writeString(
        file,
        """
        <!doctype html>
        <meta http-equiv="refresh" content="0; url=http://127.0.0.1:%d%s">
        <title>Selvedge</title>
        """
            .formatted(port, path));
  }

  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    var file = page;
    if (file != null && !file.toFile().delete() && Files.exists(file)) {
      err.printf("warning: failed to delete %s; delete it yourself%n", file);
    }
    if (!status(path.replace("/login?", "/logout?"), LOGOUT_TIMEOUT).endsWith(" 204")) {
      err.println(
          "warning: failed to end the console's session; close its tabs, and it expires"
              + " in 2 hours");
    }
    err.flush();
  }

  /** Returns the protocol and status code of a response, or an empty string if there is none. */
  private String status(String target, Duration timeout) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) timeout.toMillis());
      var request = "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n".formatted(target);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
    } catch (IOException failed) {
      return "";
    }
  }
}
