// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * Exposes this package's parsers for unauthenticated WAN input (STUN and TCP-encapsulated IKE) to
 * the fuzzer.
 */
public final class PathParsers {
  private PathParsers() {}

  public static void stun(byte[] input) {
    StunMessage.response(input, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
    StunMessage.read(input, new byte[StunMessage.ID_SIZE], IpAddress.parse("127.0.0.1"));
  }

  /**
   * Reads the input as a TCP-encapsulated IKE stream. Always throws, at the latest when the input
   * ends.
   */
  public static void stream(byte[] input) throws IOException {
    try (var socket =
        new Socket() {
          @Override
          public InputStream getInputStream() {
            return new ByteArrayInputStream(input);
          }

          @Override
          public OutputStream getOutputStream() {
            return OutputStream.nullOutputStream();
          }
        }) {
      var stream = IkeTcpStream.accepted(socket, socket, new byte[0]);
      while (true) {
        stream.read();
      }
    }
  }
}
