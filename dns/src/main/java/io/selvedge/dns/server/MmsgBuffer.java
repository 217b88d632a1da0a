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
 * Datagrams that one call of recvmmsg(2) takes, or one of sendmmsg(2) sends, in the memory that
 * 64-bit Linux wants for that. Owned by one thread.
 */
final class MmsgBuffer {
    static final int PLACES = 32;

    /** Of sockaddr_in6. */
    private static final int PEER_MAX = 28;

    /** Of mmsghdr; these are the places of its fields. */
    private static final int HEADER = 64;

    private static final int PEER_SIZE = 8;
    private static final int VECTORS = 16;
    private static final int VECTOR_COUNT = 24;
    private static final int RECEIVED = 56;

    /** Each header has a place behind them all: an iovec, the peer, the datagram. */
    private static final int CAPACITY = 8;

    private static final int PEER = 16;
    private static final int DATAGRAM = 48;
    private static final int MSG_DONTWAIT = 0x40;

    @SuppressWarnings("restricted") // nodes are started with native access
    private static final MethodHandle CALL =
            Linker.nativeLinker()
                    .downcallHandle(
                            FunctionDescriptor.of(
                                    JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
                                    JAVA_LONG));

    private static final MemorySegment RECVMMSG =
            Linker.nativeLinker().defaultLookup().findOrThrow("recvmmsg");
    private static final MemorySegment SENDMMSG =
            Linker.nativeLinker().defaultLookup().findOrThrow("sendmmsg");

    private final ByteBuffer memory;
    private final long address;
    private final int stride;
    private int count;

    /**
     * @param size of the largest datagram, a multiple of 8; of a larger one the rest is lost
     */
    MmsgBuffer(int size) {
        this.stride = DATAGRAM + size;
        var segment = Arena.ofAuto().allocate((long) PLACES * (HEADER + stride), Long.BYTES);
        this.memory = segment.asByteBuffer().order(ByteOrder.nativeOrder());
        this.address = segment.address();
        for (int i = 0; i < PLACES; i++) {
            memory.putLong(i * HEADER, address + place(i) + PEER)
                    .putInt(i * HEADER + PEER_SIZE, PEER_MAX);
            memory.putLong(i * HEADER + VECTORS, address + place(i))
                    .putLong(i * HEADER + VECTOR_COUNT, 1);
            memory.putLong(place(i), address + place(i) + DATAGRAM)
                    .putLong(place(i) + CAPACITY, size);
        }
    }

    /** Takes those that wait at a socket, always the same one, and gives how many. */
    int receive(int socket) {
        return Math.max(0, call(RECVMMSG, socket, 0, PLACES));
    }

    /** Copies one that was received, and gives its size. */
    int read(int index, byte[] into) {
        int size = memory.getInt(index * HEADER + RECEIVED);
        memory.get(place(index) + DATAGRAM, into, 0, size);
        return size;
    }

    /** Its sender, as a sockaddr. */
    byte[] peer(int index) {
        var peer = new byte[memory.getInt(index * HEADER + PEER_SIZE)];
        memory.get(place(index) + PEER, peer);
        return peer;
    }

    static byte[] addressOf(byte[] peer) {
        return peer.length == PEER_MAX
                ? Arrays.copyOfRange(peer, 8, 24)
                : Arrays.copyOfRange(peer, 4, 8);
    }

    /** Whether there is room for another. */
    boolean add(byte[] peer, byte[] datagram, int size) {
        memory.putInt(count * HEADER + PEER_SIZE, peer.length).put(place(count) + PEER, peer);
        memory.putLong(place(count) + CAPACITY, size)
                .put(place(count) + DATAGRAM, datagram, 0, size);
        return ++count < PLACES;
    }

    /** Sends what was added. One that the kernel does not take is lost, and holds up no other. */
    void send(int socket) {
        for (int sent = 0; sent < count; ) {
            sent += Math.max(1, call(SENDMMSG, socket, sent, count - sent));
        }
        count = 0;
    }

    private int place(int index) {
        return PLACES * HEADER + index * stride;
    }

    private int call(MemorySegment function, int socket, int first, int places) {
        try {
            return (int)
                    (long)
                            CALL.invokeExact(
                                    function,
                                    (long) socket,
                                    address + (long) first * HEADER,
                                    (long) places,
                                    (long) MSG_DONTWAIT,
                                    0L);
        } catch (RuntimeException | Error unchecked) {
            throw unchecked;
        } catch (Throwable never) {
            throw new LinkageError("a call of libc", never);
        }
    }
}
