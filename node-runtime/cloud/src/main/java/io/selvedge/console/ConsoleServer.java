// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import com.sun.net.httpserver.HttpServer;
import io.selvedge.api.JdkHttpServerLimits;
import io.selvedge.failure.FailureReporter;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the web console on a loopback port. The port opens when the first link is requested, and
 * closes when all links and sessions have expired. The server uses neither Akka nor the Kubernetes
 * API, so it continues to run when they fail. Thread-safe.
 */
public final class ConsoleServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

  /** The request line that returns a link. Only the node's local socket accepts it. */
  public static final String LINK_REQUEST = "GET /v1/console";

  /** The request line for a link that may never be opened, for which no data is preloaded. */
  public static final String SPARE_LINK_REQUEST = LINK_REQUEST + "?preload=false";

  /** The port that is used if it is free, so that bookmarks remain valid. */
  public static final int DEFAULT_PORT = 7780;

  private static final Duration EXPIRY_CHECK_INTERVAL = Duration.ofMinutes(1);

  private final ConsoleDataSources sources;
  private final int preferredPort;
  private final ConsoleSessions sessions;
  private @Nullable Listener listener;
  private boolean closed;

  private record Listener(HttpServer server, ConsoleApi api, ExecutorService threads) {}

  /**
   * Creates the server without opening a port.
   *
   * @param preferredPort the port to use if it is free, or 0 for any port
   */
  public ConsoleServer(ConsoleDataSources sources, int preferredPort) {
    this.sources = sources;
    this.preferredPort = preferredPort;
    this.sessions = new ConsoleSessions(sources.clock());
  }

  /** Keeps the sessions in a file, so that open pages continue after a restart of the agent. */
  public synchronized void restoreSessions(Path file) {
    try {
      sessions.restore(file);
      if (listener == null && !sessions.isEmpty()) {
        var _ = open();
      }
    } catch (IOException | IllegalArgumentException failed) {
      LOG.warn("failed to restore the console's sessions: {}", failed.toString());
    }
  }

  /**
   * Opens the port if necessary, and creates a one-time link.
   *
   * @param preload whether to read the audit log while the user's browser starts
   * @return a JSON document with the {@code status} and {@code body} of the response; the body has
   *     the {@code node}, its {@code port}, the link's {@code path} and its expiry time
   */
  public synchronized String newLink(boolean preload) {

    try {
      var open = listener == null ? open() : listener;
      var link = sessions.newLink();
      if (preload) {
        var _ = open.api().live().start();
      }
      LOG.info("issued a link for the console");
      return Json.write(
          ApiResponse.ok(
              new ConsoleLoginLink(
                  sources.node(),
                  open.server().getAddress().getPort(),
                  "/login?token=" + link.token(),
                  ConsoleSessions.LINK_LIFETIME.toSeconds(),
                  link.expires(),
                  "")));
    } catch (IOException failed) {
      return Json.write(
          ApiResponse.problem(503, "failed to open the console's port: " + failed.getMessage()));
    }
  }

  /**
   * Offers links and the console on Unix sockets in a directory, for {@link ConsoleSocketProxy},
   * until the thread is interrupted.
   */
  public void share(Path directory) {
    new FailureReporter("console", "")
        .retry("viewers cannot open the console", () -> serveSockets(directory));
  }

  private void serveSockets(Path directory) throws IOException, InterruptedException {
    var http = directory.resolve(ConsoleSocketProxy.HTTP_SOCKET);
    try (var channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      Files.setPosixFilePermissions(
          Files.createDirectories(directory), PosixFilePermissions.fromString("rwx------"));
      Files.deleteIfExists(http);
      var _ =
          ConsoleSocketProxy.relay(channel.bind(UnixDomainSocketAddress.of(http)), this::address);
      try (var _ =
          LineProtocolServer.open(
              directory.resolve(ConsoleSocketProxy.LINK_SOCKET),
              LineProtocolServer.Handler.of(_ -> newLink(true)))) {
        Thread.sleep(Long.MAX_VALUE);
      }
    }
  }

  /** Returns the console's address, or one that refuses connections while the port is closed. */
  private synchronized InetSocketAddress address() {
    return listener == null
        ? new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)
        : listener.server().getAddress();
  }

  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }

  private Listener open() throws IOException {
    if (closed) {
      throw new IOException("the node is stopping");
    }
    JdkHttpServerLimits.apply();
    var server = HttpServer.create();
    var loopback = Inet4Address.ofLiteral("127.0.0.1");
    try {
      server.bind(new InetSocketAddress(loopback, preferredPort), 0);
    } catch (BindException inUse) {
      server.bind(new InetSocketAddress(loopback, 0), 0);
    }
    var open =
        new Listener(server, new ConsoleApi(sources), Executors.newVirtualThreadPerTaskExecutor());
    server.setExecutor(open.threads());
    server.createContext("/", new ConsoleHandler(sessions, open.api(), sources.clock()));
    server.start();
    listener = open;
    Thread.ofVirtual().name("console-expiry").start(this::awaitExpiry);
    LOG.info("console listening on 127.0.0.1:{}", server.getAddress().getPort());
    return open;
  }

  private void awaitExpiry() {
    try {
      do {
        Thread.sleep(EXPIRY_CHECK_INTERVAL);
      } while (!stopIfUnused());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Closes the port if no link or session is valid, and returns whether the port is closed. */
  synchronized boolean stopIfUnused() {
    if (sessions.isEmpty()) {
      stop();
    }
    return listener == null;
  }

  private void stop() {
    var open = listener;
    listener = null;
    if (open != null) {
      open.api().close();
      open.server().stop(0);
      // An interrupt would close the file of an H2 database that a request is reading.
      open.threads().shutdown();
    }
  }
}
