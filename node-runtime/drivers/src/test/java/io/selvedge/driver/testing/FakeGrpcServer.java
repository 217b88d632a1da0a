// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.testing;

import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A fake container runtime or kubelet. It fails a call to a method that has no response. */
public final class FakeGrpcServer implements AutoCloseable {
  private final List<ServerSocketChannel> servers = new ArrayList<>();
  private final Map<String, byte[]> responses = new ConcurrentHashMap<>();

  /** Returns the modifiable responses, by method name. */
  public Map<String, byte[]> responses() {
    return responses;
  }

  public void listen(Path socket) throws IOException {
    var server =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(socket));
    servers.add(server);
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (server.isOpen()) {
            try (var client = server.accept()) {
              respond(client);
            } catch (IOException ended) {
              // The client disconnected, or the server was closed.
            }
          }
        });
  }

  @Override
  public void close() throws IOException {
    for (var server : servers) {
      server.close();
    }
  }

  /** Answers a gRPC request with a single HTTP/2 DATA frame that ends the stream. */
  private void respond(SocketChannel client) throws IOException {
    var request = ByteBuffer.allocate(2_048);
    client.read(request);
    var text = new String(request.array(), StandardCharsets.ISO_8859_1);
    for (var each : responses.entrySet()) {
      if (text.contains("/" + each.getKey() + "\0")) {
        var body = each.getValue();
        client.write(
            ByteBuffer.allocate(14 + body.length)
                .putInt((5 + body.length) << 8)
                .put((byte) 1)
                .putInt(1)
                .put((byte) 0)
                .putInt(body.length)
                .put(body)
                .flip());
      }
    }
  }

  /**
   * Encodes a protobuf message. The arguments are pairs of a field number and a value, which is a
   * string, a boolean or an encoded message.
   */
  public static byte[] message(Object... fields) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = CodedOutputStream.newInstance(bytes);
    for (int i = 0; i < fields.length; i += 2) {
      if (fields[i + 1] instanceof Boolean flag) {
        out.writeBool((int) fields[i], flag);
        continue;
      }
      out.writeByteArray(
          (int) fields[i],
          fields[i + 1] instanceof String text
              ? text.getBytes(StandardCharsets.UTF_8)
              : (byte[]) fields[i + 1]);
    }
    out.flush();
    return bytes.toByteArray();
  }
}
