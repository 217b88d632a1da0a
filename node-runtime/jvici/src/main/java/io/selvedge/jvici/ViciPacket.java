// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import java.io.ByteArrayOutputStream;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * A VICI packet, without the length prefix that frames it on the socket.
 *
 * @param name the command or event name; empty for packet types that have no name
 */
record ViciPacket(Kind kind, String name, ViciMessage message) {

  enum Kind {
    COMMAND(0, true),
    RESPONSE(1, false),
    COMMAND_UNKNOWN(2, false),
    EVENT_REGISTER(3, true),
    EVENT_UNREGISTER(4, true),
    EVENT_CONFIRM(5, false),
    EVENT_UNKNOWN(6, false),
    EVENT(7, true);

    private final int number;
    private final boolean named;

    Kind(int number, boolean named) {
      this.number = number;
      this.named = named;
    }

    static Kind of(int number) throws ProtocolException {
      for (var kind : values()) {
        if (kind.number == number) {
          return kind;
        }
      }
      throw new ProtocolException("unknown VICI packet type " + number);
    }
  }

  static ViciPacket of(Kind kind, String name) {
    return new ViciPacket(kind, name, ViciMessage.EMPTY);
  }

  byte[] encode() {
    var out = new ByteArrayOutputStream();
    out.write(kind.number);
    if (kind.named) {
      ViciMessageCodec.name(name, out);
    }
    ViciMessageCodec.encode(message, out);
    return out.toByteArray();
  }

  static ViciPacket decode(byte[] bytes) throws ProtocolException {
    var in = ByteBuffer.wrap(bytes);
    try {
      var kind = Kind.of(in.get());
      String name = kind.named ? ViciMessageCodec.name(in) : "";
      return new ViciPacket(kind, name, ViciMessageCodec.decode(in));
    } catch (BufferUnderflowException truncated) {
      throw new ProtocolException("malformed VICI packet: the header is truncated");
    }
  }
}
