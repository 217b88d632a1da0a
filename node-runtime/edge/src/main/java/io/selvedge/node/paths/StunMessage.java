// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.StunResult;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes STUN binding requests and responses for IPv4 (RFC 8489, sections 5 and 14.2).
 */
final class StunMessage {
  /**
   * The size of the receive buffer, which exceeds the size of any STUN message that Selvedge sends.
   */
  static final int SIZE_MAX = 256;

  static final int ID_SIZE = 12;

  private static final int HEADER_SIZE = 20;
  private static final int ID_OFFSET = 8;
  private static final short REQUEST = 0x0001;
  private static final short SUCCESS = 0x0101;
  private static final int COOKIE = 0x2112A442;
  private static final short XOR_MAPPED_ADDRESS = 0x0020;
  private static final short IPV4 = 1;
  private static final short VALUE_SIZE = 8;
  private static final short ATTRIBUTE_SIZE = 4 + VALUE_SIZE;

  private StunMessage() {}

  static ByteBuffer request(byte[] id) {
    return ByteBuffer.allocate(HEADER_SIZE)
        .putShort(REQUEST)
        .putShort((short) 0)
        .putInt(COOKIE)
        .put(id)
        .flip();
  }

  /**
   * Builds the response that reports the requester's source address and port. Returns null if the
   * message is not a binding request from an IPv4 address.
   */
  static @Nullable ByteBuffer response(byte[] request, InetSocketAddress from) {
    var address = from.getAddress().getAddress();
    if (!hasType(REQUEST, request) || address.length != Integer.BYTES) {
      return null;
    }
    return ByteBuffer.allocate(HEADER_SIZE + ATTRIBUTE_SIZE)
        .putShort(SUCCESS)
        .putShort(ATTRIBUTE_SIZE)
        .putInt(COOKIE)
        .put(request, ID_OFFSET, ID_SIZE)
        .putShort(XOR_MAPPED_ADDRESS)
        .putShort(VALUE_SIZE)
        .putShort(IPV4)
        .putShort((short) (from.getPort() ^ (COOKIE >>> 16)))
        .putInt(ByteBuffer.wrap(address).getInt() ^ COOKIE)
        .flip();
  }

  /**
   * Parses the response to the request with the given transaction id. Returns null for any other
   * message.
   */
  static @Nullable StunResult read(byte[] response, byte[] id, IpAddress server) {
    if (!hasType(SUCCESS, response)
        || !Arrays.equals(response, ID_OFFSET, HEADER_SIZE, id, 0, ID_SIZE)) {
      return null;
    }
    var bytes = ByteBuffer.wrap(response);
    for (int at = HEADER_SIZE;
        at + ATTRIBUTE_SIZE <= response.length;
        at += 4 + ((Short.toUnsignedInt(bytes.getShort(at + 2)) + 3) & ~3)) {
      int port = Short.toUnsignedInt(bytes.getShort(at + 6)) ^ (COOKIE >>> 16);
      if (bytes.getShort(at) == XOR_MAPPED_ADDRESS && bytes.getShort(at + 4) == IPV4 && port != 0) {
        var address = ByteBuffer.allocate(Integer.BYTES).putInt(bytes.getInt(at + 8) ^ COOKIE);
        return new StunResult(server, IpAddress.of(address.array()), port);
      }
    }
    return null;
  }

  private static boolean hasType(short type, byte[] message) {
    var bytes = ByteBuffer.wrap(message);
    return message.length >= HEADER_SIZE && bytes.getShort(0) == type && bytes.getInt(4) == COOKIE;
  }
}
