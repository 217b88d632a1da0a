// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A netlink message, or one of its attributes. It is a view that is valid only as long as the
 * buffer of its datagram. Truncated parts are treated as absent.
 *
 * @param type the message or attribute type; a message type has its subsystem in the upper byte
 * @param header the nlmsghdr and nfgenmsg headers of a message; empty for an attribute
 */
public record NetlinkMessage(int type, ByteBuffer header, ByteBuffer body) {
  static final int HEADER_SIZE = 20;
  static final int ATTRIBUTE_HEADER_SIZE = 4;

  private static final int NLMSG_ERROR = 2;
  private static final int NLMSG_DONE = 3;
  private static final int NLM_F_DUMP_INTR = 0x10;
  private static final int TYPE_MASK = 0x3fff;
  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0);

  /** Splits a datagram into its netlink messages. */
  public static List<NetlinkMessage> all(ByteBuffer datagram) {
    var bytes = datagram.slice().order(ByteOrder.nativeOrder());
    var all = new ArrayList<NetlinkMessage>();
    for (int at = 0; bytes.limit() - at >= HEADER_SIZE; at += aligned(bytes.getInt(at))) {
      int length = bytes.getInt(at);
      if (length < HEADER_SIZE || length > bytes.limit() - at) {
        break;
      }
      all.add(
          new NetlinkMessage(
              bytes.getChar(at + 4),
              slice(bytes, at, HEADER_SIZE),
              slice(bytes, at + HEADER_SIZE, length - HEADER_SIZE)));
    }
    return all;
  }

  /** Returns the netlink port ID of the process that caused this message, or 0 for the kernel. */
  public int sender() {
    return header.getInt(12);
  }

  public int family() {
    return header.get(16);
  }

  boolean isEnd() {
    return type == NLMSG_ERROR || type == NLMSG_DONE;
  }

  /** Returns the error number of an NLMSG_ERROR or NLMSG_DONE message, or 0 on success. */
  int errno() {
    return -header.getInt(16);
  }

  boolean isDumpInterrupted() {
    return (header.getChar(6) & NLM_F_DUMP_INTR) != 0;
  }

  /** Returns this message without the first bytes of its body, which belong to a long header. */
  public NetlinkMessage skip(int bytes) {
    return new NetlinkMessage(type, header, slice(body, bytes, body.limit() - bytes));
  }

  /** Returns the attributes nested directly in this message or attribute. */
  public List<NetlinkMessage> attributes() {
    var all = new ArrayList<NetlinkMessage>();
    for (int at = 0; body.limit() - at >= ATTRIBUTE_HEADER_SIZE; at += aligned(body.getChar(at))) {
      int length = body.getChar(at);
      if (length < ATTRIBUTE_HEADER_SIZE || length > body.limit() - at) {
        break;
      }
      all.add(
          new NetlinkMessage(
              body.getChar(at + 2) & TYPE_MASK,
              EMPTY_BUFFER,
              slice(body, at + ATTRIBUTE_HEADER_SIZE, length - ATTRIBUTE_HEADER_SIZE)));
    }
    return all;
  }

  /**
   * Returns the first nested attribute of the given type, or an empty attribute if there is none.
   */
  public NetlinkMessage get(int attribute) {
    for (var each : attributes()) {
      if (each.type == attribute) {
        return each;
      }
    }
    return new NetlinkMessage(attribute, EMPTY_BUFFER, EMPTY_BUFFER);
  }

  public byte[] bytes() {
    var bytes = new byte[body.limit()];
    body.get(0, bytes);
    return bytes;
  }

  /** Returns the payload as a big-endian integer, which is the byte order that netfilter uses. */
  public int number() {
    int number = 0;
    for (int at = 0; at < body.limit(); at++) {
      number = number << Byte.SIZE | Byte.toUnsignedInt(body.get(at));
    }
    return number;
  }

  /** Returns the payload as a 32-bit integer in the host's byte order, which rtnetlink uses. */
  public int nativeNumber(int ifAbsent) {
    return body.limit() < Integer.BYTES ? ifAbsent : body.getInt(0);
  }

  public String text() {
    return new String(bytes(), 0, Math.max(0, body.limit() - 1), StandardCharsets.UTF_8);
  }

  static int aligned(int length) {
    return (length + 3) & ~3;
  }

  private static ByteBuffer slice(ByteBuffer buffer, int from, int length) {
    return buffer.slice(from, length).order(ByteOrder.nativeOrder());
  }
}
