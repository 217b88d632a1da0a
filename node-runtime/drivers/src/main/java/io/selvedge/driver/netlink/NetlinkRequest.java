// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/** Builds a sequence of netfilter netlink messages in one buffer. Not thread-safe. */
public final class NetlinkRequest {
  public static final int ACK = 0x4;
  public static final int DUMP = 0x300;

  /**
   * The flags that create an object and fail if it already exists (NLM_F_CREATE and NLM_F_EXCL).
   */
  public static final int CREATE = 0x600;

  private static final int REQUEST = 0x1;
  private static final int NESTED = 0x8000;

  private final Deque<Integer> openAttributes = new ArrayDeque<>();
  private ByteBuffer bytes = ByteBuffer.allocate(512).order(ByteOrder.nativeOrder());
  private int message;

  /**
   * Starts a new message in the request.
   *
   * @param type the message type, with its subsystem in the upper byte
   * @param resource the subsystem ID, for the begin and end messages of a batch
   */
  public NetlinkRequest message(int type, int flags, int family, int resource) {
    ensureCapacity(NetlinkMessage.HEADER_SIZE);
    message = bytes.position();
    bytes
        .putInt(0)
        .putShort((short) type)
        .putShort((short) (flags | REQUEST))
        .putInt(message)
        .putInt(0);
    bytes.put((byte) family).put((byte) 0).put((byte) 0).put((byte) resource);
    return updateLength();
  }

  /** Requests an acknowledgement for the most recently started message. */
  public NetlinkRequest acknowledged() {
    bytes.putShort(message + 6, (short) (bytes.getShort(message + 6) | ACK));
    return this;
  }

  /** Appends to the header of the current message, which must have no attributes yet. */
  public NetlinkRequest extendHeader(byte[] fields) {
    ensureCapacity(fields.length);
    bytes.put(fields);
    return updateLength();
  }

  /** Returns the encoded attributes of the current message, for use with {@link #nested}. */
  public byte[] attributes() {
    return Arrays.copyOfRange(array(), message + NetlinkMessage.HEADER_SIZE, size());
  }

  /** Adds a 32-bit attribute in big-endian byte order, which netfilter uses. */
  public NetlinkRequest number(int attribute, int value) {
    return put(attribute, ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
  }

  public NetlinkRequest text(int attribute, String value) {
    return put(attribute, (value + "\0").getBytes(StandardCharsets.UTF_8));
  }

  public NetlinkRequest put(int attribute, byte[] value) {
    int length = NetlinkMessage.ATTRIBUTE_HEADER_SIZE + value.length;
    ensureCapacity(NetlinkMessage.aligned(length));
    bytes.putShort((short) length).putShort((short) attribute).put(value);
    bytes.position(NetlinkMessage.aligned(bytes.position()));
    return updateLength();
  }

  /**
   * Adds a nested attribute whose content is already encoded, for example because it was read from
   * a reply.
   */
  public NetlinkRequest nested(int attribute, byte[] payload) {
    return put(attribute | NESTED, payload);
  }

  /**
   * Starts a nested attribute that contains all attributes up to the matching {@link #end}. Its
   * size is limited to 64 KiB.
   */
  public NetlinkRequest begin(int attribute) {
    openAttributes.push(bytes.position());
    return nested(attribute, new byte[0]);
  }

  public NetlinkRequest end() {
    int start = openAttributes.pop();
    bytes.putShort(start, (short) (bytes.position() - start));
    return this;
  }

  byte[] array() {
    return bytes.array();
  }

  int size() {
    return bytes.position();
  }

  private NetlinkRequest updateLength() {
    bytes.putInt(message, bytes.position() - message);
    return this;
  }

  private void ensureCapacity(int extraBytes) {
    if (bytes.remaining() < extraBytes) {
      bytes =
          ByteBuffer.allocate(bytes.capacity() * 3 / 2 + extraBytes)
              .order(ByteOrder.nativeOrder())
              .put(bytes.flip());
    }
  }
}
