// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LineProtocolServerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  @TempDir private Path directory;
  private Path path;
  private LineProtocolServer server;

  @BeforeEach
  void open() throws IOException {
    path = directory.resolve("test.sock");
    server = LineProtocolServer.open(path, LineProtocolServer.Handler.of(line -> "<" + line + ">"));
  }

  @AfterEach
  void close() {
    server.close();
    assertThat(path).doesNotExist();
  }

  @Test
  void respondsToRequestLine() throws IOException {
    assertThat(request("status")).isEqualTo("<status>");
    assertThat(request("  so spät \r\n")).isEqualTo("<so spät>");
    assertThat(request("")).isEqualTo("<>");
    assertThat(Files.getPosixFilePermissions(path))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void acceptsUnterminatedLineAtEndOfInput() throws IOException {
    try (var client = connect()) {
      client.write(UTF_8.encode("status"));
      client.shutdownOutput();
      assertThat(read(client)).isEqualTo("<status>");
    }
  }

  @Test
  void rejectsOversizedOrNonUtf8Line() throws IOException {
    try (var client = connect()) {
      client.write(UTF_8.encode("x".repeat(LineProtocolServer.LINE_MAX + 1)));
      assertThat(read(client)).contains("\"error\"", "exceeds 16384 bytes");
    }
    try (var client = connect()) {
      client.write(ByteBuffer.wrap(new byte[] {(byte) 0xff, '\n'}));
      assertThat(read(client)).contains("\"error\"", "not valid UTF-8");
    }
    assertThat(request("x".repeat(LineProtocolServer.LINE_MAX)))
        .hasSize(LineProtocolServer.LINE_MAX + 2);
  }

  /**
   * The remaining headers may arrive late. The server must read them, because closing a socket with
   * unread data would discard the response.
   */
  @Test
  void usesFirstLineOfHttpRequest() throws IOException {
    try (var client = connect()) {
      client.write(UTF_8.encode("GET / HTTP/1.1\r\nHost: a\r\n"));
      client.write(UTF_8.encode("Long: " + "x".repeat(8_000) + "\r\n\r\n"));
      assertThat(read(client)).isEqualTo("<GET / HTTP/1.1>");
    }
  }

  @Test
  void bindsTcpPortOnlyToLoopback() throws IOException {
    try (var local =
            LineProtocolServer.open(0, LineProtocolServer.Handler.of(line -> "<" + line + ">"));
        var client = SocketChannel.open(local.address())) {
      var address = (InetSocketAddress) local.address();
      assertThat(address.getAddress().isLoopbackAddress()).isTrue();
      client.write(UTF_8.encode("GET / HTTP/1.1\r\n" + "a: b\r\n".repeat(1_000) + "\r\n"));
      assertThat(read(client)).isEqualTo("<GET / HTTP/1.1>");
      assertThatThrownBy(() ->
              LineProtocolServer.open(address.getPort(), LineProtocolServer.Handler.of(_ -> "")))
          .hasMessageContaining("127.0.0.1:" + address.getPort())
          .hasMessageContaining("choose a free port");
    }
  }

  /** Idle clients occupy all connection slots. The next client is served after they time out. */
  @Test
  void disconnectsIdleClients() throws IOException {
    server.close();
    server =
        LineProtocolServer.open(path, SHORT_TIMEOUT, LineProtocolServer.Handler.of(_ -> "at last"));
    var idleClients = new ArrayList<SocketChannel>();
    for (int i = 0; i < LineProtocolServer.CLIENTS_MAX; i++) {
      idleClients.add(connect());
    }
    assertThat(request("status")).isEqualTo("at last");
    for (var client : idleClients) {
      assertThat(read(client)).isEmpty();
      client.close();
    }
  }

  @Test
  void disconnectsClientThatDoesNotRead() throws IOException, InterruptedException {
    var disconnected = new CountDownLatch(1);
    server.close();
    server =
        LineProtocolServer.open(
            path,
            SHORT_TIMEOUT,
            (line, out) -> {
              try {
                while (true) {
                  out.write(new byte[1 << 16]);
                }
              } finally {
                disconnected.countDown();
              }
            });
    try (var client = connect()) {
      client.write(UTF_8.encode("all\n"));
      disconnected.await();
    }
  }

  @Test
  void keepsServingAfterHandlerException() throws IOException {
    server.close();
    server =
        LineProtocolServer.open(
            path, LineProtocolServer.Handler.of(line -> Integer.toString(Integer.parseInt(line))));
    assertThat(request("one")).isEmpty();
    assertThat(request("1")).isEqualTo("1");
  }

  @Test
  void releasesConnectionSlotAfterHandlerError() throws IOException {
    server.close();
    server =
        LineProtocolServer.open(
            path,
            LineProtocolServer.Handler.of(line -> {
              if (line.equals("deep")) {
                throw new StackOverflowError("simulated failure");
              }
              return line;
            }));
    for (int i = 0; i <= LineProtocolServer.CLIENTS_MAX; i++) {
      assertThat(request("deep")).isEmpty();
    }
    assertThat(request("1")).isEqualTo("1");
  }

  @Test
  void keepsServingAfterAcceptFails() throws IOException {
    server.close();
    var real = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    real.bind(UnixDomainSocketAddress.of(path));
    var failures =
        List.of(
            new IOException("Too many open files"),
            new OutOfMemoryError("unable to create native thread"));
    server =
        LineProtocolServer.serve(
            new FailingServerChannel(real, failures),
            path,
            TIMEOUT,
            LineProtocolServer.Handler.of(_ -> "at last"));
    assertThat(request("status")).isEqualTo("at last");
  }

  @Test
  void clientRejectsEndlessResponse() throws IOException {
    server.close();
    server =
        LineProtocolServer.open(
            path,
            (_, out) -> {
              for (var chunk = new byte[1 << 20]; ; ) {
                out.write(chunk);
              }
            });
    var client = new LineProtocolClient(path, Duration.ofSeconds(10));
    assertThatThrownBy(() -> client.request("all")).hasMessageContaining("request less data");
  }

  @Test
  void clientTimesOutWithoutResponse() throws IOException {
    var end = new CountDownLatch(1);
    server.close();
    server =
        LineProtocolServer.open(
            path,
            (line, out) -> {
              try {
                end.await();
              } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
              }
            });
    assertThatThrownBy(() -> new LineProtocolClient(path, SHORT_TIMEOUT).request("status"))
        .isInstanceOf(SocketTimeoutException.class)
        .hasMessageContaining("no response within");
    end.countDown();
    server.close();
    assertThatThrownBy(() -> request("status")).isInstanceOf(ConnectException.class);
  }

  /** A killed process does not remove its socket file. */
  @Test
  void replacesStaleSocketFile() throws IOException {
    try (var _ = LineProtocolServer.open(path, LineProtocolServer.Handler.of(_ -> "second"))) {
      assertThat(request("who")).isEqualTo("second");
    }
  }

  @Test
  void rejectsTooLongSocketPathWithHint() {
    var deep = directory.resolve("x".repeat(100));
    assertThatThrownBy(() -> LineProtocolServer.open(deep, LineProtocolServer.Handler.of(_ -> "")))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(deep.toString())
        .hasMessageContaining("shorter than 90 bytes");
  }

  private String request(String line) throws IOException {
    return new String(new LineProtocolClient(path, TIMEOUT).request(line), UTF_8);
  }

  private SocketChannel connect() throws IOException {
    var client = SocketChannel.open(StandardProtocolFamily.UNIX);
    client.connect(UnixDomainSocketAddress.of(path));
    return client;
  }

  /**
   * Reads the first bytes of a response. The responses in these tests are short enough to arrive in
   * one read.
   */
  private static String read(SocketChannel client) throws IOException {
    var buffer = ByteBuffer.allocate(4096);
    client.read(buffer);
    return UTF_8.decode(buffer.flip()).toString();
  }
}
