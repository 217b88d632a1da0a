// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Queries a node's status over its Unix control socket. The request is one line of text and the
 * response is one JSON document. Thread-safe.
 */
public final class NodeStatusClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final LineProtocolClient node;

  public NodeStatusClient(Path socket) {
    this(socket, TIMEOUT);
  }

  NodeStatusClient(Path socket, Duration timeout) {
    this.node = new LineProtocolClient(socket, timeout);
  }

  /**
   * Returns the node's current status.
   *
   * @throws IOException if the node does not respond in time, by default within three seconds
   */
  public NodeStatusReply status() throws IOException {
    try {
      var text = new String(node.request("status"), StandardCharsets.UTF_8);
      if (text.isBlank()) {
        throw new IOException("the node sent an empty status response");
      }
      return NodeStatusReply.of(JSON.std.mapFrom(text));
    } catch (ClosedByInterruptException interrupted) {
      throw new LabException("interrupted", interrupted);
    }
  }
}
