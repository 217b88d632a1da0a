// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayList;
import java.util.List;

/** A packet(7) socket on a device in the network namespace of the thread that opens it. */
final class PacketSocket implements AutoCloseable {
  private static final int AF_PACKET = 17;
  private static final int SOCK_RAW_CLOEXEC = 0x80003;
  private static final int MSG_DONTWAIT = 0x40;
  private static final short ALL_PROTOCOLS = 0x0300;

  @SuppressWarnings("restricted") // Java has no API for packet sockets
  private static final MethodHandle DOWNCALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private final MemorySegment buffer = Arena.ofAuto().allocate(4_096, Long.BYTES);
  private final int socket = call("socket", AF_PACKET, SOCK_RAW_CLOEXEC, 0, 0);

  PacketSocket(String device) {
    buffer.setString(0, device);
    int index = call("if_nametoindex", buffer.address(), 0, 0, 0);
    buffer.fill((byte) 0).set(JAVA_SHORT, 0, (short) AF_PACKET);
    buffer.set(JAVA_SHORT, 2, ALL_PROTOCOLS);
    buffer.set(JAVA_INT, 4, index);
    if (call("bind", socket, buffer.address(), 20, 0) != 0) {
      throw new IllegalStateException("failed to bind a packet socket to " + device);
    }
  }

  void send(byte[] frame) {
    MemorySegment.copy(frame, 0, buffer, JAVA_BYTE, 0, frame.length);
    if (call("send", socket, buffer.address(), frame.length, 0) != frame.length) {
      throw new IllegalStateException("failed to send a frame");
    }
  }

  /** Returns the frames that have arrived since the last call. */
  List<byte[]> receive() {
    var frames = new ArrayList<byte[]>();
    while (true) {
      int length = call("recv", socket, buffer.address(), buffer.byteSize(), MSG_DONTWAIT);
      if (length < 0) {
        return frames;
      }
      frames.add(buffer.asSlice(0, length).toArray(JAVA_BYTE));
    }
  }

  @Override
  public void close() {
    var _ = call("close", socket, 0, 0, 0);
  }

  private static int call(String function, long a, long b, long c, long d) {
    var address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
    try {
      return (int) DOWNCALL.invokeExact(address, a, b, c, d);
    } catch (Throwable failed) {
      throw new IllegalStateException(function, failed);
    }
  }
}
