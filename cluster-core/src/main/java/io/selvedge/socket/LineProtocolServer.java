// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.failure.FailureReporter;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one-line requests on a Unix socket that only its owner can open, or on a TCP port. The
 * server reads one line, writes the response and closes the connection. For an HTTP request, it
 * uses only the request line.
 *
 * <p>A line that is too long or not UTF-8 gets the response {@code {"error": ...}}. Slow clients
 * are disconnected, and clients beyond the concurrency limit wait. Thread-safe.
 */
public final class LineProtocolServer implements AutoCloseable {
  /** The maximum length of a request line, in bytes. */
  public static final int LINE_MAX = 16 * 1024;

  /** The maximum number of clients served concurrently. */
  static final int CLIENTS_MAX = 32;

  private static final Logger LOG = LoggerFactory.getLogger(LineProtocolServer.class);
  private static final FailureReporter FAILURE =
      new FailureReporter("sockets", "restart the node agent");
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(10);
  private static final long RETRY_DELAY_NANOS = Duration.ofSeconds(1).toNanos();

  private final ServerSocketChannel server;
  private final @Nullable Path path;
  private final Duration timeout;
  private final Predicate<InetAddress> clients;
  private final Handler handler;
  private final Semaphore permits = new Semaphore(CLIENTS_MAX);

  private LineProtocolServer(
      ServerSocketChannel server,
      @Nullable Path path,
      Duration timeout,
      Predicate<InetAddress> clients,
      Handler handler) {
    this.clients = clients;
    this.server = server;
    this.path = path;
    this.timeout = timeout;
    this.handler = handler;
  }

  /** Handles a request line. Each call runs on a separate thread and may block. */
  @FunctionalInterface
  public interface Handler {
    void handle(String line, OutputStream out) throws IOException;

    /** Creates a handler from a function that maps a request line to a text response. */
    static Handler of(Function<String, String> responder) {
      return (line, out) -> out.write(responder.apply(line).getBytes(StandardCharsets.UTF_8));
    }
  }

  /**
   * Returns the listening address. If port 0 was requested, it contains the port that was actually
   * assigned.
   */
  public SocketAddress address() throws IOException {
    return server.getLocalAddress();
  }

  /** Starts a server on a Unix socket, replacing any existing socket file. */
  public static LineProtocolServer open(Path path, Handler handler) throws IOException {
    return open(path, CLIENT_TIMEOUT, handler);
  }

  static LineProtocolServer open(Path path, Duration timeout, Handler handler) throws IOException {
    Files.deleteIfExists(path);
    var channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.bind(UnixDomainSocketAddress.of(path));
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
    } catch (SocketException failure) {
      channel.close();
      throw new IOException(
          "cannot listen on %s (%s); use an existing directory and a path shorter than 90 bytes"
              .formatted(path, failure.getMessage()),
          failure);
    } catch (IOException | UnsupportedOperationException failure) {
      channel.close();
      throw failure;
    }
    return serve(channel, path, timeout, handler);
  }

  /** Starts a server on a TCP port of 127.0.0.1, which all users of the host can access. */
  public static LineProtocolServer open(int port, Handler handler) throws IOException {
    return open(Inet4Address.ofLiteral("127.0.0.1"), port, _ -> true, handler);
  }

  /**
   * Starts a server on a TCP port of one local address. Clients that the predicate rejects are
   * disconnected immediately.
   */
  public static LineProtocolServer open(
      InetAddress address, int port, Predicate<InetAddress> clients, Handler handler)
      throws IOException {
    var channel =
        ServerSocketChannel.open(
            address instanceof Inet4Address
                ? StandardProtocolFamily.INET
                : StandardProtocolFamily.INET6);
    try {
      channel.bind(new InetSocketAddress(address, port));
    } catch (IOException failure) {
      channel.close();
      throw new IOException(
          ("cannot listen on %s:%d (%s); choose a free port, or"
                  + " stop the process that uses it (see 'ss -ltnp')")
              .formatted(address.getHostAddress(), port, failure.getMessage()),
          failure);
    }
    return new LineProtocolServer(channel, null, CLIENT_TIMEOUT, clients, handler).start();
  }

  /**
   * Starts a thread that accepts clients on a bound channel. {@code path} is null for a TCP port.
   */
  static LineProtocolServer serve(
      ServerSocketChannel channel, @Nullable Path path, Duration timeout, Handler handler) {
    return new LineProtocolServer(channel, path, timeout, _ -> true, handler).start();
  }

  private LineProtocolServer start() {
    var name = path == null ? "port" : path.getFileName();
    Thread.ofPlatform().daemon().name("lines " + name).start(this::serve);
    return this;
  }

  /**
   * Accepts clients until the server is closed. Continues after errors such as running out of file
   * descriptors or threads.
   */
  private void serve() {
    while (server.isOpen()) {
      permits.acquireUninterruptibly();
      try {
        startClientThread(new TimeoutConnection(server.accept(), timeout));
      } catch (ClosedChannelException closed) {
        return;
      } catch (IOException | RuntimeException | Error failure) {
        permits.release();
        FAILURE.occurred("failed to accept a client", failure);
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      }
    }
  }

  private void startClientThread(TimeoutConnection client) throws IOException {
    try {
      Thread.ofVirtual().name("line-client").start(() -> serve(client));
    } catch (RuntimeException | Error noThread) {
      client.close();
      throw noThread;
    }
  }

  private void serve(TimeoutConnection client) {
    try (client) {
      handle(client);
    } catch (IOException disconnected) {
      LOG.debug("client disconnected or timed out", disconnected);
    } catch (RuntimeException | Error failure) {
      FailureReporter.bug("failed to handle a request", failure);
    } finally {
      permits.release();
    }
  }

  private void handle(TimeoutConnection client) throws IOException {
    if (client.channel().getRemoteAddress() instanceof InetSocketAddress from
        && !clients.test(from.getAddress())) {
      return;
    }
    var bytes = client.withTimeout(() -> line(client.channel()));
    if (bytes.length > LINE_MAX) {
      reject(client, "the request line exceeds %d bytes; shorten the request".formatted(LINE_MAX));
      return;
    }
    String line;
    try {
      line = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException notText) {
      reject(client, "the request line is not valid UTF-8");
      return;
    }
    handler.handle(line.strip(), client.output());
  }

  /** Reads up to the end of the line, or until the length limit is exceeded. */
  private static byte[] line(SocketChannel channel) throws IOException {
    var line = new ByteArrayOutputStream();
    var buffer = ByteBuffer.allocate(1024);
    while (line.size() <= LINE_MAX) {
      if (channel.read(buffer.clear()) < 0) {
        if (line.size() == 0) {
          throw new EOFException("the client closed the connection without sending a request");
        }
        return line.toByteArray();
      }
      for (buffer.flip(); buffer.hasRemaining(); ) {
        byte next = buffer.get();
        if (next == '\n') {
          if (isHttp(line.toString(StandardCharsets.ISO_8859_1).stripTrailing())) {
            skipHeaders(channel, buffer);
          }
          return line.toByteArray();
        }
        line.write(next);
      }
    }
    return line.toByteArray();
  }

  /** Returns whether a line is the first line of an HTTP request. */
  public static boolean isHttp(String line) {
    return line.endsWith(" HTTP/1.1") || line.endsWith(" HTTP/1.0");
  }

  /**
   * Discards the HTTP headers up to the empty line. Closing a connection with unread data would
   * reset it, and the client could lose the response.
   */
  private static void skipHeaders(SocketChannel channel, ByteBuffer buffer) throws IOException {
    boolean empty = true;
    for (int left = LINE_MAX; left > 0; left--) {
      if (!buffer.hasRemaining()) {
        if (channel.read(buffer.clear()) < 0) {
          return;
        }
        buffer.flip();
      }
      byte next = buffer.get();
      if (next == '\n' && empty) {
        return;
      }
      empty = next == '\n' || (empty && next == '\r');
    }
  }

  private static void reject(TimeoutConnection client, String problem) throws IOException {
    client.write(StandardCharsets.UTF_8.encode("{\"error\":\"" + problem + "\"}"));
  }

  @Override
  public void close() {
    try {
      server.close();
      if (path != null) {
        Files.deleteIfExists(path);
      }
    } catch (IOException failure) {
      LOG.debug("failed to clean up the socket; the next server will replace it", failure);
    }
  }
}
