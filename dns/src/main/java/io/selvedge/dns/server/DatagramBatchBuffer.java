// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A native buffer for a batch of datagrams that are received with one recvmmsg(2) call or sent with
 * one sendmmsg(2) call. It uses the struct layouts of 64-bit Linux. Not thread-safe.
 */
final class DatagramBatchBuffer {
  static final int SLOTS = 32;

  /** The size of {@code struct sockaddr_in6} in bytes. */
  private static final int PEER_MAX = 28;

  /**
   * The size of {@code struct mmsghdr} in bytes. The following constants are the offsets of its
   * fields.
   */
  private static final int HEADER = 64;

  private static final int PEER_SIZE = 8;
  private static final int VECTORS = 16;
  private static final int VECTOR_COUNT = 24;
  private static final int RECEIVED = 56;

  /**
   * The offset in bytes of the {@code iov_len} field within the memory area of one datagram. These
   * areas follow the array of headers, and each contains an iovec, the peer address and the
   * payload.
   */
  private static final int CAPACITY = 8;

  private static final int PEER = 16;
  private static final int DATAGRAM = 48;
  private static final int MSG_DONTWAIT = 0x40;

  /** Has the signature of the drivers' native calls, so that the JVM generates it only once. */
  @SuppressWarnings("restricted") // nodes run with native access enabled
  private static final MethodHandle CALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private static final MemorySegment RECVMMSG =
      Linker.nativeLinker().defaultLookup().findOrThrow("recvmmsg");
  private static final MemorySegment SENDMMSG =
      Linker.nativeLinker().defaultLookup().findOrThrow("sendmmsg");

  private final ByteBuffer memory;
  private final long address;
  private final int stride;
  private int count;

  /**
   * Allocates the buffer.
   *
   * @param size the maximum datagram size in bytes, a multiple of 8; larger datagrams are truncated
   */
  DatagramBatchBuffer(int size) {
    this.stride = DATAGRAM + size;
    var segment = Arena.ofAuto().allocate((long) SLOTS * (HEADER + stride), Long.BYTES);
    this.memory = segment.asByteBuffer().order(ByteOrder.nativeOrder());
    this.address = segment.address();
    for (int i = 0; i < SLOTS; i++) {
      memory
          .putLong(i * HEADER, address + slotOffset(i) + PEER)
          .putInt(i * HEADER + PEER_SIZE, PEER_MAX);
      memory
          .putLong(i * HEADER + VECTORS, address + slotOffset(i))
          .putLong(i * HEADER + VECTOR_COUNT, 1);
      memory
          .putLong(slotOffset(i), address + slotOffset(i) + DATAGRAM)
          .putLong(slotOffset(i) + CAPACITY, size);
    }
  }

  /**
   * Receives the waiting datagrams without blocking and returns their number. A buffer must always
   * be used with the same socket.
   */
  int receive(int socket) {
    return Math.max(0, call(RECVMMSG, socket, 0, SLOTS));
  }

  /** Copies a received datagram into the array and returns its size in bytes. */
  int read(int index, byte[] into) {
    int size = memory.getInt(index * HEADER + RECEIVED);
    memory.get(slotOffset(index) + DATAGRAM, into, 0, size);
    return size;
  }

  /** Returns the sender of a received datagram as a raw {@code sockaddr}. */
  byte[] peer(int index) {
    var peer = new byte[memory.getInt(index * HEADER + PEER_SIZE)];
    memory.get(slotOffset(index) + PEER, peer);
    return peer;
  }

  static byte[] addressOf(byte[] peer) {
    return peer.length == PEER_MAX
        ? Arrays.copyOfRange(peer, 8, 24)
        : Arrays.copyOfRange(peer, 4, 8);
  }

  /** Queues a datagram for sending, and returns whether there is room for another. */
  boolean add(byte[] peer, byte[] datagram, int size) {
    memory.putInt(count * HEADER + PEER_SIZE, peer.length).put(slotOffset(count) + PEER, peer);
    memory
        .putLong(slotOffset(count) + CAPACITY, size)
        .put(slotOffset(count) + DATAGRAM, datagram, 0, size);
    return ++count < SLOTS;
  }

  /**
   * Sends the queued datagrams. A datagram that the kernel rejects is dropped and does not block
   * the others.
   */
  void send(int socket) {
    for (int sent = 0; sent < count; ) {
      sent += Math.max(1, call(SENDMMSG, socket, sent, count - sent));
    }
    count = 0;
  }

  private int slotOffset(int index) {
    return SLOTS * HEADER + index * stride;
  }

  private int call(MemorySegment function, int socket, int first, int slots) {
    try {
      return (int)
          (long)
              CALL.invokeExact(
                  function,
                  (long) socket,
                  address + (long) first * HEADER,
                  (long) slots,
                  (long) MSG_DONTWAIT,
                  0L,
                  0L);
    } catch (RuntimeException | Error unchecked) {
      throw unchecked;
    } catch (Throwable never) {
      throw new LinkageError("unexpected checked exception from a libc call", never);
    }
  }
}
