// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import io.selvedge.jvici.ViciClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A fake IKE daemon that replies to VICI commands with arbitrary bytes. */
final class RawViciServer {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Path socket;
  private volatile byte[] answer = {};

  private RawViciServer(Path socket) {
    this.socket = socket;
  }

  static RawViciServer start(Path socket) {
    try {
      Files.deleteIfExists(socket);
      var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      server.bind(UnixDomainSocketAddress.of(socket));
      var daemon = new RawViciServer(socket);
      Thread.ofPlatform().daemon().name("raw-daemon").start(() -> daemon.serve(server));
      return daemon;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Sends a command through a real {@link ViciClient}, which receives the given bytes as the reply.
   */
  void answer(byte[] bytes) throws IOException {
    answer = bytes;
    try (var client = new ViciClient(socket, TIMEOUT)) {
      client.call("version");
    }
  }

  private void serve(ServerSocketChannel server) {
    while (server.isOpen()) {
      try (var client = server.accept()) {
        client.read(ByteBuffer.allocate(1024));
        RawSocket.sendAndDrain(client, answer);
      } catch (IOException disconnected) {
        // Continue with the next client.
      }
    }
  }
}
