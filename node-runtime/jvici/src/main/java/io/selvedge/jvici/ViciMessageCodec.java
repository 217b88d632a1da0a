// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import io.selvedge.jvici.ViciMessage.Element;
import java.io.ByteArrayOutputStream;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;

/** Encodes and decodes VICI messages. Names are limited to 255 bytes and values to 65,535 bytes. */
final class ViciMessageCodec {
  private static final int SECTION_START = 1;
  private static final int SECTION_END = 2;
  private static final int KEY_VALUE = 3;
  private static final int LIST_START = 4;
  private static final int LIST_ITEM = 5;
  private static final int LIST_END = 6;

  /**
   * The maximum nesting depth of sections, which protects the stack from a malicious peer. Charon
   * nests only 5 levels deep.
   */
  private static final int MAX_DEPTH = 64;

  private ViciMessageCodec() {}

  static void encode(ViciMessage message, ByteArrayOutputStream out) {
    message
        .elements()
        .forEach((name, element) -> {
          switch (element) {
            case Element.Value value -> {
              out.write(KEY_VALUE);
              name(name, out);
              value(value.bytes(), out);
            }
            case Element.ValueList(var values) -> {
              out.write(LIST_START);
              name(name, out);
              for (var value : values) {
                out.write(LIST_ITEM);
                value(value.bytes(), out);
              }
              out.write(LIST_END);
            }
            case Element.Section(var section) -> {
              out.write(SECTION_START);
              name(name, out);
              encode(section, out);
              out.write(SECTION_END);
            }
          }
        });
  }

  /** Decodes all remaining bytes of a buffer as one VICI message. */
  static ViciMessage decode(ByteBuffer in) throws ProtocolException {
    try {
      return section(in, 0);
    } catch (BufferUnderflowException truncated) {
      throw new ProtocolException("malformed VICI message: an element is truncated");
    }
  }

  private static ViciMessage section(ByteBuffer in, int depth) throws ProtocolException {
    if (depth > MAX_DEPTH) {
      throw new ProtocolException(
          "malformed VICI message: sections are nested deeper than " + MAX_DEPTH + " levels");
    }
    var message = ViciMessage.builder();
    while (in.hasRemaining()) {
      int type = in.get();
      switch (type) {
        case SECTION_START -> message.section(name(in), section(in, depth + 1));
        case KEY_VALUE -> message.put(name(in), value(in));
        case LIST_START -> items(name(in), in, message);
        case SECTION_END -> {
          if (depth == 0) {
            throw new ProtocolException(
                "malformed VICI message: section end without a matching section start");
          }
          return message.build();
        }
        default ->
            throw new ProtocolException("malformed VICI message: unexpected element type " + type);
      }
    }
    if (depth > 0) {
      throw new ProtocolException("malformed VICI message: a section is not terminated");
    }
    return message.build();
  }

  private static void items(String name, ByteBuffer in, ViciMessage.Builder message)
      throws ProtocolException {
    var items = new ArrayList<byte[]>();
    int type = in.get();
    while (type == LIST_ITEM) {
      items.add(value(in));
      type = in.get();
    }
    if (type != LIST_END) {
      throw new ProtocolException(
          "malformed VICI message: unexpected element type " + type + " in list '" + name + "'");
    }
    message.listBytes(name, items);
  }

  static void name(String name, ByteArrayOutputStream out) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    if (bytes.length == 0 || bytes.length > 0xff) {
      throw new IllegalArgumentException("a VICI name must be 1 to 255 bytes long: '" + name + "'");
    }
    out.write(bytes.length);
    out.writeBytes(bytes);
  }

  static String name(ByteBuffer in) {
    byte[] bytes = new byte[Byte.toUnsignedInt(in.get())];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static void value(byte[] bytes, ByteArrayOutputStream out) {
    if (bytes.length > 0xffff) {
      throw new IllegalArgumentException(
          "a VICI value must be at most 65535 bytes long, but has " + bytes.length + " bytes");
    }
    out.write(bytes.length >> 8);
    out.write(bytes.length);
    out.writeBytes(bytes);
  }

  private static byte[] value(ByteBuffer in) {
    byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(bytes);
    return bytes;
  }
}
