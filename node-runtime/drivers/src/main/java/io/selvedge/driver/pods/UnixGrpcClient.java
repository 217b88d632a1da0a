// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A minimal gRPC client that makes each unary call on a new HTTP/2 connection (RFC 9113) to a Unix
 * socket. A gRPC library would be too large for an edge node. The client does not decode response
 * headers, so a failed call has no status message.
 */
record UnixGrpcClient(Path socket) {
  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int GOAWAY = 7;
  private static final int WINDOW_UPDATE = 8;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final int FRAME_HEADER_SIZE = 9;
  private static final int MAX_FRAME_BYTES = 16_384;
  private static final int MESSAGE_HEADER_SIZE = 5;
  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

  /**
   * Makes a unary gRPC call and returns the response message. Times out after 3 seconds.
   *
   * @param method the method path, in the form {@code /package.Service/Method}
   */
  ProtobufFieldReader call(String method, byte[] request) throws IOException {
    long deadline = System.nanoTime() + CALL_TIMEOUT.toNanos();
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        var selector = Selector.open()) {
      channel.configureBlocking(false);
      if (!channel.connect(UnixDomainSocketAddress.of(socket))
          || channel.write(encodeRequest(method, request)) == 0) {
        throw new IOException("failed to send a gRPC request to " + socket);
      }
      channel.register(selector, SelectionKey.OP_READ);
      var response = new ByteArrayOutputStream();
      for (boolean ended = false; !ended; ) {
        var frameHeader = read(channel, selector, FRAME_HEADER_SIZE, deadline);
        int length = frameHeader.getInt(0) >>> Byte.SIZE;
        int type = frameHeader.get(3);
        if (length > MAX_FRAME_BYTES
            || response.size() > MAX_RESPONSE_BYTES
            || type == RST_STREAM
            || type == GOAWAY) {
          throw new IOException(
              "gRPC call "
                  + method
                  + " to "
                  + socket
                  + " was aborted or its response is too large");
        }
        var body = read(channel, selector, length, deadline);
        if (type == DATA) {
          var data = new byte[length];
          body.get(0, data);
          response.writeBytes(data);
        }
        ended = (type == DATA || type == HEADERS) && (frameHeader.get(4) & END_STREAM) != 0;
      }
      return message(response.toByteArray(), method);
    }
  }

  private ProtobufFieldReader message(byte[] response, String method) throws IOException {
    if (response.length < MESSAGE_HEADER_SIZE
        || response[0] != 0
        || ByteBuffer.wrap(response).getInt(1) != response.length - MESSAGE_HEADER_SIZE) {
      throw new IOException(
          "gRPC call " + method + " to " + socket + " returned no valid response message");
    }
    return ProtobufFieldReader.of(
        Arrays.copyOfRange(response, MESSAGE_HEADER_SIZE, response.length));
  }

  private static ByteBuffer encodeRequest(String method, byte[] request) {
    var headers = ByteBuffer.allocate(512);
    for (var header :
        List.of(
            ":method POST",
            ":scheme http",
            ":path " + method,
            ":authority localhost",
            "content-type application/grpc",
            "te trailers")) {
      headers.put((byte) 0); // literal header field without indexing (RFC 7541, 6.2.2)
      for (var part : header.split(" ", 2)) {
        headers.put((byte) part.length()).put(part.getBytes(StandardCharsets.US_ASCII));
      }
    }
    var all = ByteBuffer.allocate(1_024 + request.length).put(PREFACE);
    // Make the flow-control windows large enough for the whole response.
    frame(all, 6, SETTINGS, 0, 0).putShort((short) 4).putInt(2 * MAX_RESPONSE_BYTES);
    frame(all, 4, WINDOW_UPDATE, 0, 0).putInt(2 * MAX_RESPONSE_BYTES);
    frame(all, headers.position(), HEADERS, END_HEADERS, 1).put(headers.flip());
    frame(all, MESSAGE_HEADER_SIZE + request.length, DATA, END_STREAM, 1)
        .put((byte) 0)
        .putInt(request.length)
        .put(request);
    return all.flip();
  }

  private static ByteBuffer frame(ByteBuffer to, int length, int type, int flags, int stream) {
    return to.putInt(length << Byte.SIZE | type).put((byte) flags).putInt(stream);
  }

  private ByteBuffer read(SocketChannel channel, Selector selector, int length, long deadline)
      throws IOException {
    var bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      int read = channel.read(bytes);
      if (read < 0 || remainingMillis <= 0) {
        throw new IOException(
            "the gRPC server at " + socket + " timed out or closed the connection");
      }
      if (read == 0) {
        selector.select(_ -> {}, remainingMillis);
      }
    }
    return bytes;
  }
}
