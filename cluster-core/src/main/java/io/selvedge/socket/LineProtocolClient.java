// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Sends requests to a {@link LineProtocolServer}, using a new connection for each request.
 * Thread-safe.
 *
 * @param timeout the longest time to wait for each connect, write or read operation
 */
public record LineProtocolClient(Path socket, Duration timeout) {
  /** The maximum size in bytes of a response that is buffered in memory. */
  public static final int MAX_RESPONSE_BYTES = 64 << 20;

  private static final int BUFFER_SIZE = 64 * 1024;

  /**
   * Sends a request line and returns the complete response.
   *
   * @throws ConnectException if no server is listening on the socket
   */
  public byte[] request(String line) throws IOException {
    var response = new ByteArrayOutputStream();
    request(line, response, MAX_RESPONSE_BYTES);
    return response.toByteArray();
  }

  /** Sends a request line and streams the response to the given output. */
  public void request(String line, OutputStream response) throws IOException {
    request(line, response, Long.MAX_VALUE);
  }

  private void request(String line, OutputStream response, long maxBytes) throws IOException {
    try (var server =
        new TimeoutConnection(SocketChannel.open(StandardProtocolFamily.UNIX), timeout)) {
      connect(server);
      server.write(StandardCharsets.UTF_8.encode(line.strip() + "\n"));
      var buffer = ByteBuffer.allocate(BUFFER_SIZE);
      long left = maxBytes;
      while (server.read(buffer.clear()) >= 0) {
        left -= buffer.position();
        if (left < 0) {
          throw new IOException(
              "the response from %s exceeds %d bytes; request less data"
                  .formatted(socket, maxBytes));
        }
        response.write(buffer.array(), 0, buffer.position());
      }
    }
  }

  private void connect(TimeoutConnection server) throws IOException {
    try {
      server.withTimeout(() -> server.channel().connect(UnixDomainSocketAddress.of(socket)));
    } catch (SocketException cause) {
      var refused = new ConnectException(cause.getMessage());
      refused.initCause(cause);
      throw refused;
    }
  }
}
