// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * A Unix socket client that sends arbitrary bytes and reads until the server closes the connection.
 */
final class RawSocket {
  private RawSocket() {}

  static void request(Path server, byte[] bytes) throws IOException {
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(server));
      sendAndDrain(channel, bytes);
    }
  }

  /**
   * Writes all bytes, shuts down the output, and then reads until the peer closes the connection.
   */
  static void sendAndDrain(SocketChannel channel, byte[] bytes) throws IOException {
    try {
      var rest = ByteBuffer.wrap(bytes);
      while (rest.hasRemaining()) {
        channel.write(rest);
      }
      channel.shutdownOutput();
      var reply = ByteBuffer.allocate(8 * 1024);
      while (channel.read(reply.clear()) >= 0) {
        // Discard the reply.
      }
    } catch (IOException closedByPeer) {
      // The peer may close the connection before it has read all bytes.
    }
  }
}
